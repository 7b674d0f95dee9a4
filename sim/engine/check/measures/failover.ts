/**
 * The failover gap: after a fault begins, the time from the first write of a key until any write of it is acknowledged. A write
 * that is under way counts from the start of the fault. Unlike an outage, a gap includes writes that wait and then succeed, so a
 * harmless fault gives the latency of one write. Clients must write often, since a gap begins only when one of them tries.
 */
import type { History } from "../../contract/history.ts";
import type { Outcome } from "../../run/outcome.ts";
import { byKey } from "../by-key.ts";
import { type Figure, value } from "./figure.ts";
import { isAnswered, isRead, workloadOperations } from "./workload-operations.ts";

/** The longest of all faults and keys, in milliseconds. Null if no write follows a fault, or a gap never ends. */
export function failoverGap(outcome: Outcome): Figure {
  const longestUs = longestGapUs(outcome);
  return value(Number.isFinite(longestUs) ? longestUs / 1000 : null);
}

export function hasEndlessGap(outcome: Outcome): boolean {
  return longestGapUs(outcome) === Infinity;
}

function longestGapUs({ record, plan }: Outcome): number {
  const startsUs = new Set([
    ...plan.faults.map(({ startMs }) => Math.round(startMs * 1000)),
    ...record.crashedAtUs.values(),
  ]);
  let longestUs = -Infinity;
  for (const writes of byKey(workloadOperations(record).filter((operation) => !isRead(operation))).values()) {
    for (const startUs of startsUs) {
      // A reply that is already on its way says nothing about the writes that follow.
      const open = writes.filter(({ returnUs }) => returnUs >= startUs);
      const later = open.filter(({ callUs }) => callUs >= startUs);
      longestUs = Math.max(longestUs, gapUs(open, startUs), gapUs(later, startUs));
    }
  }
  return longestUs;
}

/** @param writes in the order of their calls */
function gapUs(writes: History, startUs: number): number {
  const [first] = writes;
  if (first === undefined) return -Infinity;
  const backUs = writes
    .filter(isAnswered)
    .reduce((soonest, { returnUs }) => Math.min(soonest, returnUs), Infinity);
  return backUs - Math.max(startUs, first.callUs);
}
