/**
 * Finds the figures that the partition shape `zone-outage` makes look too good. It only cuts a zone off, so a
 * zone that holds a quorum keeps serving its own clients, although a real outage would take that quorum down.
 */
import type { Measure } from "../../engine/check/measures/measure.ts";
import type { Scenario } from "../../engine/plan/scenario/scenario.ts";
import type { ShortRun } from "./short-run.ts";
import type { Tolerance } from "./study-row.ts";

/**
 * Returns why the runs cannot show that a bound on `measure` holds, if the design does not survive a zone
 * that they cut off.
 */
export function zoneOutageOf(measure: Measure, scenario: Scenario, nodes: Tolerance): ShortRun | undefined {
  const { zones = {}, spares, replication, durability } = scenario.cluster;
  const { readNodes, writeNodes } = nodes;
  const isLoss = measure.follows?.includes("data-loss") && durability === "memory";
  if (!isLoss && measure.countsFailures !== true) return undefined;
  const ofRequests = measure.requests ? nodes[`${measure.requests}Nodes`] : Math.min(readNodes, writeNodes);
  // A write in memory is lost together with all the replicas that acknowledged it.
  const tolerated = isLoss ? replication - writeNodes - 1 : ofRequests;
  // A key has a replica in as many zones as possible. At worst, all its further replicas are in the failed
  // zone.
  const sizeOf = (zone: string): number => zones[zone]?.filter((each) => !spares.includes(each)).length ?? 0;
  const replicasMax = 1 + Math.max(0, replication - Object.keys(zones).filter(sizeOf).length);
  const fatal = zonesCutOff(scenario).find((zone) => Math.min(replicasMax, sizeOf(zone)) > tolerated);
  const reason = `it cannot survive an outage of ${fatal}, and zone-outage leaves that zone's nodes up. Spread the replicas over more zones, or crash those nodes instead`;
  return fatal === undefined ? undefined : { reason };
}

export function zonesCutOff({ faults, cluster: { zones = {} } }: Scenario): string[] {
  return faults.flatMap((fault) => {
    if (!("shape" in fault) || ![fault.shape].flat().includes("zone-outage")) return [];
    const isNamed = (zone: string): boolean =>
      [zone, ...(zones[zone] ?? [])].some((name) => fault.among?.includes(name) ?? true);
    return Object.keys(zones).filter(isNamed);
  });
}
