/**
 * Computes availability over a year that consists of each incident's runs, as often as it occurs, and normal
 * operation in between. The length of a run does not matter once the system has recovered, because the rest
 * of it is like normal operation.
 */
import { sumOf } from "../../engine/kernel/collections.ts";
import type { ShortRun } from "./short-run.ts";
import { type Estimate, NO_ESTIMATE } from "./statistics.ts";

export const YEARLY_MEASURES: readonly string[] = ["availability", "read-availability", "write-availability"];
export const YEAR_SECONDS = 365 * 24 * 3600;

export interface YearPart {
  readonly availability: Estimate;
  /** The mean number of requests in a run. `seconds` is the mean length of its measurement window. */
  readonly requestCount: number;
  readonly seconds: number;
}

interface Incident extends YearPart {
  readonly perYear: number;
  readonly recovery: Estimate;
  readonly lastingFailures: ShortRun | undefined;
}

export type Overlap = Readonly<Record<"nodeDownShare" | "read" | "write", number>>;

/** The probability that more than `tolerated` replicas are down at once, if they fail independently. */
export function overlapShare(replicas: number, tolerated: number, downShare: number): number {
  // `exactly[k]` is the probability that k of the replicas so far are down.
  let exactly = [1];
  for (let count = 0; count < replicas; count++)
    exactly = [...exactly, 0].map((share, k, all) => share * (1 - downShare) + (all[k - 1] ?? 0) * downShare);
  return sumOf(exactly.slice(tolerated + 1), Number);
}

/**
 * Combines the availabilities, weighted by requests. The interval ends are combined in the same way, which
 * errs on the wide side.
 *
 * @param overlap the share of the year in which too many replicas are down at once, which the runs do not
 * show
 */
export function yearlyAvailability(
  normal: YearPart,
  incidents: readonly Incident[],
  overlap: number,
): Estimate {
  // Give no figure if an outage outlasts its run, because its length is unknown.
  const endlessCount = sumOf(incidents, ({ recovery }) => recovery.endlessCount ?? 0);
  if (endlessCount > 0) return { ...NO_ESTIMATE, endlessCount };
  const normalSeconds = YEAR_SECONDS - sumOf(incidents, ({ perYear, seconds }) => perYear * seconds);
  if (normalSeconds < 0 || incidents.some(({ recovery }) => recovery.value === null)) return NO_ESTIMATE;
  const parts = [{ ...normal, perYear: normalSeconds / normal.seconds }, ...incidents];
  const total = sumOf(parts, ({ perYear, requestCount }) => perYear * requestCount);
  const mean = (field: "value" | "low" | "high"): number =>
    sumOf(
      parts,
      ({ perYear, requestCount, availability }) =>
        perYear * requestCount * (availability[field] ?? Number.NaN),
    ) *
    ((1 - overlap) / total);
  const shortRun = [
    ...parts.map(({ availability }) => availability.shortRun),
    ...incidents.map(({ lastingFailures }) => lastingFailures),
  ].find((each) => each !== undefined);
  const [value, low, high] = [mean("value"), mean("low"), mean("high")];
  if (Number.isNaN(value)) return NO_ESTIMATE;
  return { value, low, high, ceiling: 1 - overlap, ...(shortRun && { shortRun }) };
}
