/**
 * Regions are zones with a matrix of round-trip times. A plan contains only the zones and link rules that are
 * derived from the matrix.
 */
import { z } from "zod";
import { nameSchema } from "../../contract/plan.ts";
import type { LatencyModel } from "../../world/network/latency.ts";
import type { NetworkOptions } from "../../world/network/network-settings.ts";
import type { Zones } from "../../world/network/places.ts";
import { duration, share } from "../../world/quantities/quantity.ts";

const roundTrip = duration.refine((ms) => ms > 0 && ms <= 3_600_000, "expected more than 0ms and at most 1h");

export const scenarioRegions = z
  .strictObject({
    roundTrips: z
      .record(nameSchema, z.record(nameSchema, roundTrip))
      .describe(
        "Ping times of each pair of regions, such as us: { eu: 70ms }. A message takes half of it. The way back takes " +
          "the same, unless it has its own entry.",
      ),
    jitter: share
      .prefault("2%")
      .describe("Messages take this much longer on average, exponentially distributed."),
  })
  .describe(
    "Machines, and with them the clients, are assigned to the regions round-robin, unless cluster.zones places them. Within a " +
      "region, `latency` applies. A region without machines can have clients: see workload.from.",
  );

export type Regions = z.infer<typeof scenarioRegions>;

export type RegionalNetwork = Omit<NetworkOptions, "zones"> & { readonly regions?: Regions };

export function regionNames({ roundTrips }: Regions): string[] {
  return [...new Set(Object.entries(roundTrips).flatMap(([from, row]) => [from, ...Object.keys(row)]))];
}

export function roundTripMs({ roundTrips }: Regions, from: string, to: string): number | undefined {
  const entry = (row: string, column: string): number | undefined =>
    Object.entries(roundTrips[row] ?? {}).find(([name]) => name === column)?.[1];
  return entry(from, to) ?? entry(to, from);
}

export function inRegions<Cluster extends { machines: string[]; zones?: Record<string, string[]> }>(
  cluster: Cluster,
  regions: Regions | undefined,
): Cluster {
  if (regions === undefined || cluster.zones !== undefined) return cluster;
  const names = regionNames(regions).slice(0, cluster.machines.length);
  const zones = names.map((name, place) => [
    name,
    cluster.machines.filter((_, index) => index % names.length === place),
  ]);
  return { ...cluster, zones: Object.fromEntries(zones) };
}

/**
 * Converts regions to link rules for a plan. The scenario's own link rules come last, so they take
 * precedence.
 */
export function withRegionLinks(scenario: {
  readonly network: RegionalNetwork;
  readonly cluster: { readonly zones?: Zones };
}): Omit<NetworkOptions, "zones"> {
  const { regions, ...network } = scenario.network;
  if (regions === undefined) return network;
  const names = regionNames(regions).filter((name) => Object.hasOwn(scenario.cluster.zones ?? {}, name));
  const links = names.flatMap((from) =>
    names.flatMap((to) => {
      const ms = roundTripMs(regions, from, to);
      return ms === undefined ? [] : [{ from, to, latency: oneWay(ms / 2, regions.jitter) }];
    }),
  );
  return { ...network, links: [...links, ...(network.links ?? [])] };
}

/**
 * The one-way latency between a region and each other one. If the two directions differ, it is their mean.
 */
export function latenciesFrom(regions: Regions, from: string): Record<string, LatencyModel> {
  const others = regionNames(regions).filter((name) => name !== from);
  const meanMs = (to: string): number =>
    ((roundTripMs(regions, from, to) ?? 0) + (roundTripMs(regions, to, from) ?? 0)) / 2;
  return Object.fromEntries(others.map((to) => [to, oneWay(meanMs(to) / 2, regions.jitter)]));
}

function oneWay(ms: number, jitter: number): LatencyModel {
  return jitter === 0
    ? { kind: "constant", ms }
    : { kind: "exponential", minMs: ms, meanMs: ms * (1 + jitter) };
}
