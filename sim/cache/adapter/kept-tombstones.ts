/** When a cluster may first lose a tombstone. This follows from the plan alone, so that a wrong counter in a node excuses nothing. */
import { DEFAULT_TIMING } from "../../../src/index.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { steadyLoss } from "../../engine/run/loss-budget.ts";
import { mayLackCapacity } from "./cache-settings.ts";
import { mayFlush, spoilsLog } from "./uses.ts";

type FaultKind = Plan["faults"][number]["kind"];

/** These end a node without leaving it cut off from its peers. */
const RESTARTS: ReadonlySet<FaultKind> = new Set(["crash", "crash-at", "crash-loop", "rolling-restart"]);

/** The time of the run until which the cluster must remember every delete. */
export function tombstonesKeptUntilMs(plan: Plan): number {
  const { cluster, faults, releases, timing } = plan;
  // A flush deletes keys without tombstones. An earlier release cannot tell its peers that it has dropped none.
  if (mayFlush(plan) || releases !== undefined || mayLackCapacity(plan)) return 0;
  // Without a write-ahead log, a node discards its records if its peers have started over while they could not reach it.
  const hasLog = cluster.durability === "journal";
  if (!hasLog && steadyLoss(plan) > 0) return 0;
  const harmful = faults.filter(
    (fault) => fault.kind === "clock-drift" || (hasLog ? spoilsLog(fault) : !RESTARTS.has(fault.kind)),
  );
  // Replicas drop a tombstone half a grace period after all have confirmed it, by their monotonic clocks.
  const collectedMs = (timing?.["graceMs"] ?? DEFAULT_TIMING.graceMs) / 2;
  return Math.min(collectedMs, ...harmful.map(({ startMs }) => startMs));
}
