/** Returns the code of a system error, such as `ENOENT`, or an empty string for any other error. */
export function errorCode(error: unknown): string {
  // Under Jest, the errors of Node.js come from another realm, and are no instances of `Error`.
  return typeof error === "object" && error !== null && "code" in error ? String(error.code) : "";
}
