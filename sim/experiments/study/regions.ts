import { type Figure, quantilesOf } from "../../engine/check/measures/measure.ts";
import { readLatency, writeLatency } from "../../engine/check/measures/availability.ts";
import { groupBy } from "../../engine/kernel/collections.ts";
import type { Outcome } from "../../engine/run/outcome.ts";
import { asHistogram } from "../../engine/check/measures/histogram.ts";
import { createPlaces } from "../../engine/world/network/places.ts";

export interface RegionSamples {
  readonly region: string;
  readonly reads: Figure;
  readonly writes: Figure;
}

/**
 * A region's median latencies over all runs. A median is null if there was no such operation, or if most of
 * them failed.
 */
export interface RegionLatency {
  readonly region: string;
  readonly readMs: number | null;
  readonly writeMs: number | null;
  /** The medians that have no value because most of the operations failed. Omitted if there are none. */
  readonly failed?: readonly ("readMs" | "writeMs")[];
}

/** An operation belongs to the region of its client, even if a machine elsewhere served it. */
export function samplesByRegion(outcome: Outcome): RegionSamples[] {
  const { plan, record } = outcome;
  const places = createPlaces(plan.cluster.machines, plan.cluster.zones);
  const names = new Set([
    ...places.zones.keys(),
    ...plan.clients.flatMap(({ region }) => region?.name ?? []),
  ]);
  return [...names].map((region) => {
    const history = record.history.filter(
      ({ machine, remote }) => (remote?.region ?? places.zoneOf(remote?.home ?? machine)) === region,
    );
    const part = { ...outcome, record: { ...record, history } };
    return { region, reads: asHistogram(readLatency(part)), writes: asHistogram(writeLatency(part)) };
  });
}

export function latencyByRegion(samples: readonly RegionSamples[]): RegionLatency[] {
  return [...groupBy(samples, ({ region }) => region)].map(([region, own]) => {
    const medianOf = (figures: readonly Figure[]): number | null => quantilesOf(figures, [0.5])[0] ?? null;
    const medians = {
      readMs: medianOf(own.map(({ reads }) => reads)),
      writeMs: medianOf(own.map(({ writes }) => writes)),
    };
    const failed = (["readMs", "writeMs"] as const).filter((field) => medians[field] === Infinity);
    for (const field of failed) medians[field] = null;
    return { region, ...medians, ...(failed.length > 0 && { failed }) };
  });
}
