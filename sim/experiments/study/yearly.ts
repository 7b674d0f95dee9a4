/**
 * Availability over a year that consists of the runs of each incident, as often as it occurs, and of normal operation in between.
 * A longer run only replaces normal operation with more of the same, so its length does not matter once the system has recovered.
 */
import { sumOf } from "../../engine/kernel/collections.ts";
import type { ShortRun } from "./short-run.ts";
import { type Estimate, NO_ESTIMATE } from "./statistics.ts";

export const YEARLY_MEASURES: readonly string[] = ["availability", "read-availability", "write-availability"];
export const YEAR_SECONDS = 365 * 24 * 3600;

/** One measure of one candidate under one condition. */
export interface YearPart {
  readonly availability: Estimate;
  /** The means of a run: its requests, and the length of its window. */
  readonly requestCount: number;
  readonly seconds: number;
}

interface Incident extends YearPart {
  readonly perYear: number;
  readonly recovery: Estimate;
  readonly lastingFailures: ShortRun | undefined;
}

/** The ends of the intervals are combined like the values, which errs on the wide side. */
export function yearlyAvailability(normal: YearPart, incidents: readonly Incident[]): Estimate {
  // An outage that outlasts its run has an unknown length.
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
    ) / total;
  const shortRun = [
    ...parts.map(({ availability }) => availability.shortRun),
    ...incidents.map(({ lastingFailures }) => lastingFailures),
  ].find((each) => each !== undefined);
  return Number.isNaN(mean("value"))
    ? NO_ESTIMATE
    : { value: mean("value"), low: mean("low"), high: mean("high"), ...(shortRun && { shortRun }) };
}
