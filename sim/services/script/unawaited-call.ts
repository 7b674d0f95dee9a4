/**
 * Detects calls of a program that the script never awaits. An export may be synchronous, so it is easy to
 * write `assert.ok(peer.isLeader())`, which tests only a promise.
 */
import { isLocalCall, type TrackedCall } from "../../campaign/script/tracked-call.ts";
import type { FaultTrigger } from "../../engine/run/script/script-faults.ts";
import { placeOf } from "../../engine/run/script/script-loop.ts";

export function awaitTrigger(result: Promise<unknown>, call: TrackedCall): FaultTrigger {
  let isUsed = false;
  // A plain `await` does not call `then`, but every way to use a promise reads its constructor.
  void Object.defineProperty(result, "constructor", {
    get() {
      isUsed = true;
      return Promise;
    },
  });
  const at = (call.at ?? {}) as { stack?: string };
  return {
    at,
    pattern: `call ${placeOf(at)}`,
    miss: "a call of a program that was not awaited",
    hasHit: () => isUsed,
    problem: () =>
      `${call.call} was never awaited. Add await, or .catch() if it should run in the background.`,
    // A script may rightly leave work running, but a call that only returns a value is useless without await.
    isFatal: () =>
      call.isRead === true ||
      (call.end?.result === "ok" && call.end.text !== "undefined" && isLocalCall(call)),
  };
}
