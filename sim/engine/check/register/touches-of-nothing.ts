import type { History, Operation } from "../../contract/history.ts";
import { byKey } from "../by-key.ts";
import { compareByTime, inTimeOrder } from "../certificate.ts";
import { effectEndUs } from "../operation-times.ts";
import { placed, quoted } from "../wording.ts";
import type { Counterexample } from "../counterexample.ts";
import type { RegisterOperation } from "./register-operation.ts";
import { usedUntilUs } from "./touches.ts";
import { lastCalledOf } from "./running-best.ts";

/**
 * Finds `touch` operations (TTL renewals) that report a value although every written value had certainly
 * expired or been deleted. Each touch is checked separately, and the first violation of each key is returned.
 */
export function touchesOfNothing(history: History): readonly Counterexample[] {
  const touches = history.filter(
    ({ kind, result, effect }) => kind === "touch" && result === "ok" && effect === "touched",
  );
  if (touches.length === 0) return [];
  const keys = byKey(history);
  const violations = new Map<string, Counterexample>();
  for (const touch of touches.sort(compareByTime)) {
    const { key } = touch;
    if (violations.has(key)) continue;
    const operations = keys.get(key) ?? [];
    const removal = lastRemoval(touch, operations);
    if (operations.some((operation) => isThere(operation, touch, removal))) continue;
    violations.set(key, describe(touch, removal));
  }
  return [...violations.values()];
}

/** The last-called delete among those that were acknowledged before the touch was called. */
function lastRemoval(touch: Operation, operations: readonly RegisterOperation[]): Operation | null {
  const deletes = operations.filter(({ kind, result }) => kind === "delete" && result === "ok");
  return lastCalledOf(deletes).below(touch.callUs);
}

/** Whether the touch may have found the value of this write. */
function isThere(write: RegisterOperation, touch: Operation, removal: Operation | null): boolean {
  if (write.kind !== "set" || write.result === "fail" || write.callUs > touch.returnUs) return false;
  if (usedUntilUs(write) < touch.callUs) return false;
  return removal === null || effectEndUs(write) >= removal.callUs;
}

function describe(touch: Operation, removal: Operation | null): Counterexample {
  return {
    key: touch.key,
    summary: `${placed(touch)} says that it found a value in ${quoted(touch.key)}, but the key must have been empty`,
    operations: inTimeOrder(removal === null ? [touch] : [removal, touch]),
  };
}
