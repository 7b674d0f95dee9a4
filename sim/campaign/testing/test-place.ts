/** Test runners show a failure where its error was made. That must be the user's test, and no line of this package. */

/** Call it while the test is defined. @param callee the function that the user's file has called */
export function failureAtCallerOf(callee: (...args: never[]) => unknown): (message: string) => Error {
  const origin = new Error();
  Error.captureStackTrace(origin, callee);
  const frames = origin.stack?.replace(/^.*/, "") ?? "";
  return (message) => Object.assign(new Error(message), { stack: `Error: ${message}${frames}` });
}
