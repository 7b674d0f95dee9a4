export const refuse = (status, message) => Object.assign(new Error(message), { status });

export function found(row) {
  if (!row) throw refuse(404, "not found");
  return row;
}

/** The status and the body that answer an error. */
export function describe(error) {
  if (error.name === "ZodError") return [400, { error: "invalid request", issues: error.issues }];
  const status = error.status ?? error.statusCode;
  if (status) return [status, { error: error.message }];
  console.error(error);
  return [500, { error: "internal error" }];
}

export function rowId(text) {
  if (!/^\d{1,9}$/.test(text)) throw refuse(404, "not found");
  return Number(text);
}
