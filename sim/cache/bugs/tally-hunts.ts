import { countEach } from "../../engine/kernel/collections.ts";
import type { BugReport } from "./hunt-all.ts";
import type { Detection } from "./hunt.ts";

/** The median and the 90th percentile of a few numbers. Infinite if too few hunts found the defect. */
export interface Spread {
  readonly median: number;
  readonly p90: number;
}

/** The totals of all hunts for one defect. */
export interface BugTally {
  /** The number of ranges. */
  readonly ranges: number;
  /** The number of ranges in which the defect was found. */
  readonly found: number;
  readonly seeds: Spread;
  /** Milliseconds of running and checking until it was found. */
  readonly ms: Spread;
  /** The sizes of the plans that showed it. */
  readonly operations: Spread;
  readonly faults: Spread;
  /** How often each invariant found it, the most frequent first. */
  readonly brokenBy: readonly (readonly [invariant: string, times: number])[];
  /** How often an unexpected invariant found it. */
  readonly unexpected: number;
  /** What the correct system broke in the same plans. */
  readonly falseAlarms: readonly Detection[];
  /** The number of runs of the correct system. */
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
    soundRuns: hunts.reduce((sum, { seedsRun }) => sum + seedsRun, 0),
  };
}

/** By the nearest rank. */
export function spreadOf(values: readonly number[]): Spread {
  const sorted = [...values].sort((a, b) => a - b);
  const at = (share: number): number => sorted[Math.ceil(share * sorted.length) - 1] ?? Number.NaN;
  return { median: at(0.5), p90: at(0.9) };
}

/** True if every range found the defect, and the correct system broke nothing. */
export function isFound({ ranges, found, falseAlarms }: BugTally): boolean {
  return ranges > 0 && found === ranges && falseAlarms.length === 0;
}
