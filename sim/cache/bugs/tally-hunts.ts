import { countEach, quantile, sumOf } from "../../engine/kernel/collections.ts";
import type { BugReport } from "./hunt-all.ts";
import type { Detection } from "./hunt.ts";

/**
 * The median and 90th percentile over the seed ranges. Either is infinite if the bug was found in too few of
 * the ranges.
 */
export interface Spread {
  readonly median: number;
  readonly p90: number;
}

export interface BugTally {
  readonly ranges: number;
  /** The number of seed ranges in which the bug was found. */
  readonly found: number;
  readonly seeds: Spread;
  /** The time spent running and checking until the bug was found, in milliseconds. */
  readonly ms: Spread;
  /** The number of operations in the plans that exposed the bug. */
  readonly operations: Spread;
  readonly faults: Spread;
  /** How often each invariant detected the bug, most frequent first. */
  readonly brokenBy: readonly (readonly [invariant: string, times: number])[];
  /** How often the bug was detected only by invariants outside its `expected` list. */
  readonly unexpected: number;
  /** Violations by the correct system on the same plans. */
  readonly falseAlarms: readonly Detection[];
  /** The number of runs of the system without the planted bug. */
  readonly soundRuns: number;
}

export function tallyHunts({ bug, hunts }: BugReport): BugTally {
  const detections = hunts.flatMap(({ detection }) => detection ?? []);
  const counts = countEach(detections.flatMap(({ broken }) => broken));
  const ifFound = (numberOf: (hunt: (typeof hunts)[number]) => number): Spread =>
    spreadOf(hunts.map((hunt) => (hunt.detection === null ? Number.POSITIVE_INFINITY : numberOf(hunt))));
  return {
    ranges: hunts.length,
    found: detections.length,
    seeds: ifFound(({ seedsRun }) => seedsRun),
    ms: ifFound(({ elapsedMs }) => elapsedMs),
    operations: spreadOf(detections.map(({ operations }) => operations)),
    faults: spreadOf(detections.map(({ faults }) => faults)),
    brokenBy: [...counts].sort(([a, timesA], [b, timesB]) => timesB - timesA || (a < b ? -1 : 1)),
    unexpected: detections.filter(({ broken }) => !broken.some((name) => bug.expected.includes(name))).length,
    falseAlarms: hunts.flatMap(({ falseAlarms }) => falseAlarms),
    soundRuns: sumOf(hunts, ({ seedsRun }) => seedsRun),
  };
}

export function spreadOf(values: readonly number[]): Spread {
  return { median: quantile(values, 0.5), p90: quantile(values, 0.9) };
}

/** Whether the bug was found in every seed range, without any false alarm. */
export function isFound({ ranges, found, falseAlarms }: BugTally): boolean {
  return ranges > 0 && found === ranges && falseAlarms.length === 0;
}
