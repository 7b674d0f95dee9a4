/** Measures of overload: useful work, the load on the origin, recovery, and staleness against the origin. */
import type { ApplicationRequest } from "../../contract/application.ts";
import type { RunRecord } from "../../contract/invariant.ts";
import type { Outcome } from "../../run/outcome.ts";
import { type Figure, ratio, value } from "./measure.ts";
import { dueUsOf, inWindow, isAnswered, isRead, workloadOperations } from "./workload-operations.ts";

const SECOND_US = 1_000_000;

/** The window ends with the last arrival. */
function windowOf(record: RunRecord): { fromUs: number; untilUs: number; seconds: number } {
  const fromUs = Math.round((record.plan.measuredFromMs ?? 0) * 1000);
  const untilUs = workloadOperations(record).reduce((last, each) => Math.max(last, dueUsOf(each)), fromUs);
  return { fromUs, untilUs, seconds: (untilUs - fromUs) / SECOND_US };
}

export function goodput({ record }: Outcome): Figure {
  return ratio(workloadOperations(record).filter(isAnswered).length, windowOf(record).seconds);
}

export function originLoad({ record }: Outcome): Figure {
  if (record.origin === undefined || record.plan.origin === undefined) return ratio(0, 0);
  const { fromUs, untilUs, seconds } = windowOf(record);
  return ratio(record.origin.arrivalsUs.filter((atUs) => atUs >= fromUs && atUs <= untilUs).length, seconds);
}

/** The most queries in any one second. Null if the window is shorter. */
export function peakOriginLoad({ record }: Outcome): Figure {
  const { fromUs, seconds } = windowOf(record);
  if (record.origin === undefined || record.plan.origin === undefined || seconds < 1) return value(null);
  const arrivalsUs = record.origin.arrivalsUs.filter((atUs) => atUs >= fromUs);
  let [first, peak] = [0, 0];
  for (const [last, atUs] of arrivalsUs.entries()) {
    while ((arrivalsUs[first] as number) <= atUs - SECOND_US) first++;
    peak = Math.max(peak, last - first + 1);
  }
  return value(peak);
}

/** A recovered system has at least this many successes for each failure: 95%. */
const SUCCESSES_PER_FAILURE = 19;
/** The last part of the requests after the faults, which must show that the recovery lasts. */
const FINAL_SHARE = 0.1;

/**
 * The time from the end of the last fault to the first request from which on the running success rate never falls below 95%. That is
 * the lowest point of a balance to which a success adds 1 and from which a failure takes 19. So the result depends on no bucket
 * size, and a stray failure long after the recovery does not move it.
 */
function recoveryUs({ record }: Outcome): number | null {
  const { faults } = record.plan;
  const healUs = faults.reduce((latest, { endMs }) => Math.max(latest, Math.round(endMs * 1000)), 0);
  const after = workloadOperations(record)
    .filter((each) => dueUsOf(each) >= healUs)
    .sort((a, b) => dueUsOf(a) - dueUsOf(b));
  if (faults.length === 0 || after.length === 0) return null;
  const finalFrom = Math.floor(after.length * (1 - FINAL_SHARE));
  let [balance, finalBalance, lowest, firstGood] = [0, 0, 0, 0];
  for (const [index, request] of after.entries()) {
    const gain = isAnswered(request) ? 1 : -SUCCESSES_PER_FAILURE;
    balance += gain;
    if (index >= finalFrom) finalBalance += gain;
    if (balance < lowest) [lowest, firstGood] = [balance, index + 1];
  }
  const recovered = after[firstGood];
  if (recovered === undefined || finalBalance < 0) return Infinity;
  return firstGood === 0 ? 0 : dueUsOf(recovered) - healUs;
}

/** Null without faults, without a request after them, or if the system never recovered. */
export function timeToRecover(outcome: Outcome): Figure {
  const us = recoveryUs(outcome);
  return value(us === null || us === Infinity ? null : us / 1000);
}

export function neverRecovers(outcome: Outcome): boolean {
  return recoveryUs(outcome) === Infinity;
}

function successfulReads({ record: { origin, plan } }: Outcome): readonly ApplicationRequest[] {
  if (plan.origin === undefined) return [];
  return inWindow(origin?.requests ?? [], plan).filter((each) => isRead(each) && isAnswered(each));
}

export function originStaleReads(outcome: Outcome): Figure {
  const reads = successfulReads(outcome);
  return ratio(reads.filter(({ staleUs }) => staleUs > 0).length, reads.length);
}

export function oldestOriginRead(outcome: Outcome): Figure {
  const reads = successfulReads(outcome);
  return value(
    reads.length === 0 ? null : reads.reduce((most, { staleUs }) => Math.max(most, staleUs), 0) / 1000,
  );
}
