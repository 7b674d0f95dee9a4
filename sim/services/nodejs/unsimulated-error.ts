/** Thrown when a program uses a Node feature that cannot be simulated. */
import { runningInstance } from "./program-instance.ts";

export class UnsimulatedError extends Error {
  override readonly name = "UnsimulatedError";

  /** @param hint what to do instead */
  constructor(
    what: string,
    hint = "keep it out of the program under test, or put it behind a service of its own",
  ) {
    super(`${what} cannot be simulated: ${hint}`);
  }
}

/**
 * Creates a stub for an unsupported function or class. Calling it ends the program even if the error is
 * caught, because continuing would test behavior that never occurs in production.
 */
export function refusal(what: string, original: object = function refused() {}, hint?: string): object {
  const refuse = (name: string): never => {
    const error = new UnsimulatedError(name, hint);
    // Start the stack trace at the program's call site.
    Error.captureStackTrace(error, name === what ? traps.apply : traps.construct);
    const instance = runningInstance();
    if (instance === null) throw error;
    return instance.refuse(error);
  };
  const traps = { apply: () => refuse(what), construct: () => refuse(`new ${what}`) };
  return new Proxy(original, traps);
}
