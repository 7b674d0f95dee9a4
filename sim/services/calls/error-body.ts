/** GraphQL, JSON-RPC and many other APIs report errors with status 200. */

/** A body with any other field may be a resource that has an error in it, such as a job. */
const ENVELOPE: ReadonlySet<string> = new Set(
  "error errors message msg reason details code status statusCode ok success data result extensions jsonrpc".split(
    " ",
  ),
);

const isEmpty = (value: unknown): boolean =>
  typeof value === "object" && value !== null ? Object.values(value).every((each) => each === null) : !value;

/** Whether a parsed JSON body has an error, and no result. */
export function isErrorBody(body: unknown): boolean {
  if (typeof body !== "object" || body === null) return false;
  if (Array.isArray(body)) return body.length > 0 && body.every(isErrorBody);
  if (!Object.keys(body).every((name) => ENVELOPE.has(name) || (name === "id" && "jsonrpc" in body)))
    return false;
  const { error, errors, ok, success, status, data, result } = body as Readonly<Record<string, unknown>>;
  if (ok === true || success === true || !isEmpty(data) || !isEmpty(result)) return false;
  return !isEmpty(error) || !isEmpty(errors) || ok === false || success === false || status === "error";
}
