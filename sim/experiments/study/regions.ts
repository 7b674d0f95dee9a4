/** The latency that the clients of each region see. */
import { type Figure, estimate, type Measure } from "../../engine/check/measures/measure.ts";
import { measureByName } from "../../engine/check/measures/index.ts";
import { readLatency, writeLatency } from "../../engine/check/measures/availability.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import type { Outcome } from "../../engine/run/outcome.ts";

/** Of one run. */
export interface RegionSamples {
  readonly region: string;
  readonly reads: Figure;
  readonly writes: Figure;
}

/** Medians of all runs together. Null if no such operation was answered there. */
export interface RegionLatency {
  readonly region: string;
  readonly readMs: number | null;
  readonly writeMs: number | null;
}

/** An operation belongs to the region of the machine that was called. */
export function samplesByRegion(outcome: Outcome): RegionSamples[] {
  const { plan, record } = outcome;
  return Object.entries(plan.cluster.zones ?? {}).map(([region, machines]) => {
    const history = record.history.filter(({ machine }) => machines.includes(machine));
    const part = { ...outcome, record: { ...record, history } };
    return { region, reads: readLatency(part), writes: writeLatency(part) };
  });
}

export function latencyByRegion(samples: readonly RegionSamples[]): RegionLatency[] {
  const median = measureByName("read-p50") as Measure;
  return [...groupBy(samples, ({ region }) => region)].map(([region, own]) => {
    const of = (kind: "reads" | "writes"): number | null =>
      estimate(
        median,
        own.map((each) => each[kind]),
      );
    return { region, readMs: of("reads"), writeMs: of("writes") };
  });
}
