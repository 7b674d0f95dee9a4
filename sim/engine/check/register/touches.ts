import type { Operation } from "../../contract/history.ts";
import { effectEndUs, ttlUs } from "../operation-times.ts";
import type { RegisterOperation, Touch } from "./register-operation.ts";

/**
 * Attaches to each set the touches that may have extended its value's lifetime. A touch does not report which
 * value it touched, so it may apply to any value that may have been present during it. It is certain for a
 * value if the value's set ended before it, no other write can have taken effect since that set began, and no
 * other touch overlaps it.
 *
 * A value that expires during a touch may be missed and then found again. So only a certain touch that ended
 * before the expiry rules out a miss: see `expiryOf`.
 */
export function withTouches(
  operations: readonly RegisterOperation[],
  touches: readonly Operation[],
): readonly RegisterOperation[] {
  const certain = certainTouches(operations, touches);
  return operations.map((operation) => {
    if (operation.kind !== "set" || operation.ttlMs === null) return operation;
    const own: Touch[] = [];
    // After this time the value has certainly expired, so later touches cannot apply to it.
    let endsByUs = latestUseUs(operation);
    for (const touch of touches) {
      if (touch.callUs > endsByUs) break;
      if (effectEndUs(touch) < operation.callUs) continue;
      endsByUs = Math.max(endsByUs, latestUseUs(touch));
      own.push({
        operation: touch,
        endsFromUs: touch.callUs + ttlUs(touch),
        isCertain: certain.get(touch) === operation,
      });
    }
    return own.length === 0 ? operation : { ...operation, touches: own };
  });
}

/** The latest time at which a correct system may serve the value that this operation wrote or touched. */
export function latestUseUs(operation: Operation): number {
  return Math.max(operation.returnUs, operation.takenUs ?? 0) + ttlUs(operation);
}

/** The latest time at which a correct system may serve the value of a write, counting all its touches. */
export function usedUntilUs(write: RegisterOperation): number {
  const { touches = [] } = write;
  return touches.reduce((us, { operation }) => Math.max(us, latestUseUs(operation)), latestUseUs(write));
}

/** Maps each touch that overlaps no other touch or write to the set whose value it certainly touched. */
function certainTouches(
  operations: readonly RegisterOperation[],
  touches: readonly Operation[],
): ReadonlyMap<Operation, RegisterOperation> {
  const certain = new Map<Operation, RegisterOperation>();
  let touchedUntilUs = Number.NEGATIVE_INFINITY;
  const alone = touches.filter((touch, place) => {
    const isFirst = touchedUntilUs < touch.callUs;
    touchedUntilUs = Math.max(touchedUntilUs, effectEndUs(touch));
    const nextCallUs = touches[place + 1]?.callUs ?? Number.POSITIVE_INFINITY;
    return touch.result === "ok" && isFirst && nextCallUs > touch.returnUs;
  });
  const writes = operations
    .filter(({ kind, result }) => kind !== "get" && result !== "fail")
    .toSorted((a, b) => a.callUs - b.callUs);
  let earlierEndUs = Number.NEGATIVE_INFINITY;
  let at = 0;
  for (const [place, write] of writes.entries()) {
    const isAlone = earlierEndUs < write.callUs;
    earlierEndUs = Math.max(earlierEndUs, effectEndUs(write));
    if (!isAlone || write.kind !== "set") continue;
    const nextCallUs = writes[place + 1]?.callUs ?? Number.POSITIVE_INFINITY;
    while (at < alone.length && (alone[at] as Operation).callUs <= effectEndUs(write)) at++;
    for (; at < alone.length && (alone[at] as Operation).returnUs < nextCallUs; at++) {
      certain.set(alone[at] as Operation, write);
    }
  }
  return certain;
}
