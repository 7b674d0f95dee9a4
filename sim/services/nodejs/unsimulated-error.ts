/** A program uses something of Node that no simulated machine has. */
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
 * Stands in for a function or a class that a program may have in hand, but not use. Whoever does ends the program, also where errors are
 * caught: it would go on as none of its users knows it.
 */
export function refusal(what: string, original: object = function refused() {}, hint?: string): object {
  const refuse = (name: string): never => {
    const error = new UnsimulatedError(name, hint);
    // Its stack begins where the program is.
    Error.captureStackTrace(error, name === what ? traps.apply : traps.construct);
    const instance = runningInstance();
    if (instance === null) throw error;
    return instance.refuse(error);
  };
  const traps = { apply: () => refuse(what), construct: () => refuse(`new ${what}`) };
  return new Proxy(original, traps);
}
