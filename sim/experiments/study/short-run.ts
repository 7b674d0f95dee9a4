/** Finds figures that a longer run would make worse. Such a figure can miss a bound, but does not show that it is met. */
import { windowOf } from "../../engine/check/measures/origin.ts";
import { recoveryPeriods } from "../../engine/check/measures/triggers.ts";
import {
  dueUsOf,
  isAnswered,
  isRead,
  receivedUsOf,
  workloadOperations,
} from "../../engine/check/measures/workload-operations.ts";
import { groupBy, sumOf } from "../../engine/kernel/collections.ts";
import type { Scenario } from "../../engine/plan/scenario/scenario.ts";
import type { Outcome } from "../../engine/run/outcome.ts";
import { originCapacity } from "../../engine/world/origin/origin-settings.ts";

export interface ShortRun {
  /** A clause that follows "because", and then advice. */
  readonly reason: string;
  /** The highest value that a longer run could reach, if that is known. */
  readonly atMost?: number;
}

/** What a run did between its last trigger and the end of its traffic. */
export interface Ending {
  readonly middleThird: Counts;
  readonly lastThird: Counts;
  readonly windowMs: number;
  /** The age of the oldest outdated value that was read and never seen to be replaced. 0 if there is none. */
  readonly staleMs: number;
}

interface Counts {
  readonly seconds: number;
  readonly requests: number;
  readonly failures: number;
  readonly queries: number;
  /** The total time that queries spent in the origin's queue. */
  readonly waitedUs: number;
}

/** A count within this many standard deviations of its expected value is chance. */
const DEVIATIONS = 3;
/** A queue that grows steadily from empty is 5/3 as long in the last third as in the middle one. */
const GROWTH_MIN = 1.2;

export function endingOf(outcome: Outcome): Ending {
  const { fromUs, untilUs, seconds } = windowOf(outcome.record);
  const calmUs = recoveryPeriods(outcome, untilUs).findLast((period) => period.fromUs < untilUs)?.fromUs ?? 0;
  const thirdUs = (untilUs - Math.max(fromUs, calmUs)) / 3;
  return {
    middleThird: countsIn(outcome, untilUs - 2 * thirdUs, untilUs - thirdUs),
    lastThird: countsIn(outcome, untilUs - thirdUs, untilUs),
    windowMs: 1000 * seconds,
    staleMs: remainingStaleUs(outcome) / 1000,
  };
}

function countsIn({ record }: Outcome, fromUs: number, untilUs: number): Counts {
  const isInside = (us: number): boolean => us > fromUs && us <= untilUs;
  const requests = workloadOperations(record).filter((each) => isInside(dueUsOf(each)));
  const { arrivalsUs = [], waits = [] } = record.origin ?? {};
  return {
    seconds: (untilUs - fromUs) / 1e6,
    requests: requests.length,
    failures: requests.filter((each) => !isAnswered(each)).length,
    queries: arrivalsUs.filter(isInside).length,
    waitedUs: sumOf(waits, (wait) =>
      Math.max(0, Math.min(wait.untilUs, untilUs) - Math.max(wait.fromUs, fromUs)),
    ),
  };
}

function remainingStaleUs({ record }: Outcome): number {
  let oldestUs = 0;
  for (const requests of groupBy(
    record.origin?.requests.filter(isAnswered) ?? [],
    ({ key }) => key,
  ).values()) {
    const read = requests.findLast(isRead);
    if (read === undefined || requests.some((each) => !isRead(each) && receivedUsOf(each) >= dueUsOf(read)))
      continue;
    oldestUs = Math.max(oldestUs, read.staleUs);
  }
  return oldestUs;
}

/** Undefined if nothing suggests that the runs of one candidate and condition ended too early for the measure. */
export function shortRunOf(
  measure: string,
  scenario: Scenario,
  endings: readonly Ending[],
): ShortRun | undefined {
  if (scenario.origin === undefined) return undefined;
  if (isQueueGrowing(scenario.origin, endings))
    return {
      reason: "the origin is saturated, and its queue still grows when the runs end. Lengthen phases.safety",
    };
  if (hidesExpiry(scenario, endings))
    return {
      reason:
        "the runs are too short to see the values of the warm-up expire. Set application.warm, or measure for several TTLs",
    };
  const staleMs = endings.reduce((oldest, each) => Math.max(oldest, each.staleMs), 0);
  if (measure !== "origin-stale-age-max" || staleMs === 0) return undefined;
  const { ttl, stale = 0 } = scenario.application ?? {};
  return {
    reason:
      "a run ends while an outdated value is still stored. Lower application.ttl, or lengthen phases.safety",
    ...(ttl !== undefined && { atMost: staleMs + ttl + stale }),
  };
}

function isQueueGrowing(origin: NonNullable<Scenario["origin"]>, endings: readonly Ending[]): boolean {
  const before = sumOf(endings, ({ middleThird }) => middleThird.waitedUs);
  if (sumOf(endings, ({ lastThird }) => lastThird.waitedUs) <= GROWTH_MIN * before) return false;
  const parts = endings.flatMap(({ middleThird, lastThird }) => [middleThird, lastThird]);
  const queries = sumOf(parts, (part) => part.queries);
  return (
    queries + DEVIATIONS * Math.sqrt(queries) >=
    originCapacity(origin) * sumOf(parts, ({ seconds }) => seconds)
  );
}

/** A warm-up loads all values at about the same time, so a short window sees neither their loads nor their reloads. */
function hidesExpiry({ application, workload }: Scenario, endings: readonly Ending[]): boolean {
  const { ttl = 0, warm = false, reads } = application ?? {};
  if (warm !== false || reads === "direct" || (workload.warmUpMs ?? 0) === 0) return false;
  return endings.some(({ windowMs }) => windowMs < ttl);
}

/** A recovery tolerates a few percent of failures. A year does not, if nothing shows that they stop. */
export function lastingFailuresOf(
  incident: readonly Ending[],
  normal: readonly Ending[],
): ShortRun | undefined {
  const total = (endings: readonly Ending[], field: keyof Counts): number =>
    sumOf(endings, ({ lastThird }) => lastThird[field]);
  const scale = total(incident, "requests") / Math.max(1, total(normal, "requests"));
  const usual = scale * total(normal, "failures");
  if (total(incident, "failures") <= usual + DEVIATIONS * Math.sqrt(Math.max(1, usual * (1 + scale))))
    return undefined;
  return {
    reason: "more requests than usual still fail late in the runs of an incident. Lengthen phases.safety",
  };
}
