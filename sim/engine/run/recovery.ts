import { type History, REFUSED } from "../contract/history.ts";
import type { Plan } from "../contract/plan.ts";

/**
 * How long clients were still affected after the end of the last fault, in microseconds: until the end of the
 * last operation without the result `ok`. The result is 0 if there was none, and null if no operation
 * succeeded after a failed one. It is only as precise as the interval between operations.
 *
 * Invariants decide what must have recovered by the end of the settle phase.
 */
export function recoveryUs(history: History, { faults }: Plan): number | null {
  const healUs = faults.reduce((latest, { endMs }) => Math.max(latest, Math.round(endMs * 1000)), 0);
  let lastBadUs = healUs;
  let lastGoodUs = -1;
  for (const { result, error, callUs, returnUs } of history) {
    // An operation that the policy does not support says nothing about recovery.
    if (error === REFUSED) continue;
    if (result === "ok") lastGoodUs = Math.max(lastGoodUs, callUs);
    else lastBadUs = Math.max(lastBadUs, returnUs);
  }
  if (lastBadUs === healUs) return 0;
  return lastGoodUs >= lastBadUs ? lastBadUs - healUs : null;
}
