import type { Outcome } from "../../run/outcome.ts";
import type { History } from "../../contract/history.ts";
import { byKey } from "../by-key.ts";
import { acknowledgedWritesSurvive } from "../invariants/acknowledged-writes-survive.ts";
import { linearizable } from "../invariants/linearizable.ts";
import { noExpiredHit } from "../invariants/no-expired-hit.ts";
import { type Figure, ratio } from "./measure.ts";
import { isGet, withoutCalls } from "./workload-operations.ts";

/**
 * The share of acknowledged writes that are lost, as measured by the extra test writes (probes) of
 * `write-probes.ts`. The last writes of the workload's own keys are checked too, since a probe does not
 * repeat the whole history of its key.
 *
 * Without probes, only the last write of a key can be checked. Finding no loss is then evidence only if no
 * write went unchecked.
 */
export function lostWrites({ record: whole, probedWrites }: Outcome): Figure {
  const record = withoutCalls(whole);
  const lostKeys = new Set(acknowledgedWritesSurvive.check(record).map(({ key }) => key));
  if (probedWrites !== undefined)
    return ratio(
      Math.max(probedWrites.lost, lostKeys.size),
      Math.max(probedWrites.acknowledged, lostKeys.size),
    );
  const settleUs = Math.round(record.plan.phases.settleMs * 1000);
  let [acknowledged, checked] = [0, 0];
  for (const [key, operations] of byKey(record.history)) {
    const writes = operations.filter(({ kind, result }) => kind === "set" && result === "ok");
    const isFound = operations.some(
      ({ kind, value, callUs }) => kind === "get" && value !== null && callUs >= settleUs,
    );
    acknowledged += writes.length;
    if (lostKeys.has(key) || (writes.length > 0 && isFound)) checked++;
  }
  return ratio(lostKeys.size, lostKeys.size > 0 || checked === acknowledged ? checked : 0);
}

/**
 * The number of keys that had both a successful write and a successful read. Other keys provide no evidence.
 */
function testedKeyCount(history: History): number {
  return [...byKey(history.filter(({ result }) => result === "ok")).values()].filter(
    (operations) => operations.some(isGet) && !operations.every(isGet),
  ).length;
}

export function expiredKeys(outcome: Outcome): Figure {
  const record = withoutCalls(outcome.record);
  const keys = new Set(noExpiredHit.check(record).map(({ key }) => key));
  const tested = testedKeyCount(record.history.filter((each) => isGet(each) || each.ttlMs !== null));
  return ratio(keys.size, Math.max(keys.size, tested));
}

export function brokenKeys(outcome: Outcome): Figure {
  const record = withoutCalls(outcome.record);
  const broken = linearizable.check(record).length;
  return ratio(broken, Math.max(broken, testedKeyCount(record.history)));
}
