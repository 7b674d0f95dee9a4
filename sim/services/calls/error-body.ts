/**
 * Detects errors in response bodies, because GraphQL, JSON-RPC and many other APIs report errors with
 * status 200.
 */

/**
 * The field names of an error response. A body with other fields may be a resource that contains an error,
 * such as a failed job.
 */
const ENVELOPE =
  /^(?:errors?|userErrors|errorCode|errno|errcode|errmsg|message|msg|reason|details|code|status|statusCode|ok|success|data|result|extensions|jsonrpc|__typename|timestamp|path|requestId|traceId)$/;

const valuesOf = (value: unknown): unknown[] =>
  (typeof value === "object" && value !== null ? Object.values(value) : [value || null]).filter(
    (each) => each !== null,
  );

/** Whether a parsed JSON body has an error, and no result. */
export function isErrorBody(body: unknown): boolean {
  if (typeof body !== "object" || body === null) return false;
  if (Array.isArray(body)) return body.length > 0 && body.every(isErrorBody);
  const isContent = ([name, value]: [string, unknown]): boolean =>
    value !== null && !ENVELOPE.test(name) && !(name === "id" && "jsonrpc" in body);
  if (Object.entries(body).some(isContent)) return false;
  const fields = body as Readonly<Record<string, unknown>>;
  const { ok, success, status, data, result } = fields;
  if (ok === true || success === true || valuesOf(result).length > 0) return false;
  // Many GraphQL schemas return an error as the result of a field.
  if (valuesOf(data).length > 0) return !Array.isArray(data) && valuesOf(data).every(isErrorBody);
  const hasError =
    ["error", "errors", "userErrors"].some((name) => valuesOf(fields[name]).length > 0) ||
    ["__typename", "errorCode"].some((name) => /(?<!^no_?)error$/i.test(String(fields[name])));
  // Some APIs return a numeric error code, where 0 means success.
  const { errno, errcode, code, message, msg } = fields;
  const hasErrorNumber =
    Boolean(Number(errno ?? errcode)) ||
    (typeof code === "number" &&
      data === null &&
      !/^(?:0|20\d+)$/.test(String(code)) &&
      !/^ok|success|^undefined$|成功/i.test(String(message ?? msg)));
  return hasError || hasErrorNumber || ok === false || success === false || status === "error";
}
