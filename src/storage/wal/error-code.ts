/** Returns the code of a system error, such as `ENOENT`, or an empty string for any other error. */
export function errorCode(error: unknown): string {
  return error instanceof Error && "code" in error ? String(error.code) : "";
}
