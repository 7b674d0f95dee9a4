/**
 * Tracks the calls in a policy's queue that will make another attempt, because they have to look up tags
 * first. Later calls must not take effect before that attempt, so they are held back and repeat too.
 */

/**
 * - `surely`: the call has left the value, and will try again after it has looked up the tags.
 * - `maybe`: a compare-and-set has met a tagged value. It tries again if one of the tags was deleted.
 */
export type Repeat = "no" | "maybe" | "surely";

interface Call {
  readonly number: number;
}

/** Thrown from `Operation.beforeChange`, so that the policy returns the operation without effect. */
export const HELD_BACK = new Error("the call waits for an earlier call of its key");

export class Repeats {
  private readonly calls = { maybe: new Set<Call>(), surely: new Set<Call>() };

  set(call: Call, repeat: Repeat): void {
    this.calls.maybe.delete(call);
    this.calls.surely.delete(call);
    if (repeat !== "no") this.calls[repeat].add(call);
  }

  /**
   * Whether the call must wait for an earlier one. Compare-and-sets that fail on the same tagged value do not
   * wait for each other: they look up its tags together, and their second attempts keep their order.
   */
  holdsBack(call: Call, own: Repeat): boolean {
    return hasEarlier(this.calls.surely, call) || (own !== "maybe" && hasEarlier(this.calls.maybe, call));
  }
}

function hasEarlier(calls: ReadonlySet<Call>, call: Call): boolean {
  for (const { number } of calls) if (number < call.number) return true;
  return false;
}
