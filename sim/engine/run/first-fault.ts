import type { Plan } from "../contract/plan.ts";
import { steadyLoss } from "./loss-budget.ts";

/**
 * The time of the first fault, or Infinity without faults. It is 0 if the network is lossy or has limited
 * bandwidth, if releases are mixed, or if machines must first discover each other. A membership change is not
 * a fault.
 */
export function firstFaultUs(plan: Plan): number {
  const { cluster, faults, network, releases } = plan;
  const isNarrow = [network, network.card, network.crossZone, ...(network.links ?? [])].some(
    (settings) => settings?.bytesPerSecond !== undefined,
  );
  if (steadyLoss(plan) > 0 || isNarrow || releases !== undefined || cluster.discovery === true) return 0;
  return faults.reduce((first, { startMs }) => Math.min(first, Math.round(startMs * 1000)), Infinity);
}
