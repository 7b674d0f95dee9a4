/** Measures of overload: useful work, the load on the origin, and staleness against the origin. */
import type { ApplicationRequest } from "../../contract/application.ts";
import type { RunRecord } from "../../contract/invariant.ts";
import { countWhile } from "../../kernel/collections.ts";
import type { Outcome } from "../../run/outcome.ts";
import { type Figure, ratio, value } from "./measure.ts";
import { dueUsOf, inWindow, isAnswered, isRead, workloadOperations } from "./workload-operations.ts";

const SECOND_US = 1_000_000;

/** The measurement window, which ends when the last operation is due. */
export function windowOf(record: RunRecord): { fromUs: number; untilUs: number; seconds: number } {
  const fromUs = Math.round((record.plan.measuredFromMs ?? 0) * 1000);
  const untilUs = workloadOperations(record).reduce((last, each) => Math.max(last, dueUsOf(each)), fromUs);
  return { fromUs, untilUs, seconds: (untilUs - fromUs) / SECOND_US };
}

export function goodput({ record }: Outcome): Figure {
  return ratio(workloadOperations(record).filter(isAnswered).length, windowOf(record).seconds);
}

/**
 * How many queries had arrived at the origin at a time. A sampled run lists millions, so this uses a binary
 * search.
 */
export function queriesUntil({ origin }: RunRecord, untilUs: number): number {
  return countWhile(origin?.arrivalsUs ?? [], (atUs) => atUs <= untilUs);
}

export function originLoad({ record }: Outcome): Figure {
  if (record.origin === undefined || record.plan.origin === undefined) return ratio(0, 0);
  const { fromUs, untilUs, seconds } = windowOf(record);
  const earlierCount = countWhile(record.origin.arrivalsUs, (atUs) => atUs < fromUs);
  return ratio(queriesUntil(record, untilUs) - earlierCount, seconds);
}

/** The most origin queries in any one second. Null if the measurement window is shorter than a second. */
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
