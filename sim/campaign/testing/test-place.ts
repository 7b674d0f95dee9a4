/**
 * Test runners report a failure where its error was created. This makes that location the user's test, rather than a line in this
 * package.
 */

/** Call this while the test is being defined. @param callee the function that the user's test file called */
export function failureAtCallerOf(callee: (...args: never[]) => unknown): (message: string) => Error {
  const origin = new Error();
  Error.captureStackTrace(origin, callee);
  const frames = origin.stack?.replace(/^.*/, "") ?? "";
  return (message) => Object.assign(new Error(message), { stack: `Error: ${message}${frames}` });
}
