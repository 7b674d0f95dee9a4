import type { Plan } from "../contract/plan.ts";
import { steadyLoss } from "./loss-budget.ts";

/**
 * Until when nothing is wrong in a run: Infinity without faults, and 0 if the network loses messages or has little bandwidth, if
 * releases are mixed, or if machines must first find each other. A change of members is no fault.
 */
export function firstFaultUs(plan: Plan): number {
  const { cluster, faults, network, releases } = plan;
  const isNarrow = [network, network.crossZone, ...(network.links ?? [])].some(
    (settings) => settings?.bytesPerSecond !== undefined,
  );
  if (steadyLoss(plan) > 0 || isNarrow || releases !== undefined || cluster.discovery === true) return 0;
  return faults.reduce((first, { startMs }) => Math.min(first, Math.round(startMs * 1000)), Infinity);
}
