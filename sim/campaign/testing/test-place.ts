/**
 * Makes a test runner report a failure at the user's test, rather than at the line in this package that
 * created the error.
 */

/**
 * Returns a function that creates errors located at the user's test. Call this while the test is being
 * defined.
 * @param callee the function that the user's test file called
 */
export function failureAtCallerOf(callee: (...args: never[]) => unknown): (message: string) => Error {
  const origin = new Error();
  Error.captureStackTrace(origin, callee);
  const frames = origin.stack?.replace(/^.*/, "") ?? "";
  return (message) => Object.assign(new Error(message), { stack: `Error: ${message}${frames}` });
}
