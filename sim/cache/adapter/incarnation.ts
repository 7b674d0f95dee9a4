/** What a plan sets for one incarnation of a cache node. */
import {
  createAbsoluteTtlClock,
  createRelativeTtlClock,
  DEFAULT_TIMING,
  type Policy,
  slowestRate,
  type TtlMode,
} from "../../../src/index.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { servingTiming, settingsOf } from "./cache-settings.ts";
import { usesNearCopies } from "./uses.ts";

/**
 * The harness receives every entry when it is written. Entries that a node keeps longer outlive the young
 * generation, and collecting them is expensive.
 */
export const JOURNAL_ENTRIES_MAX = 100;
/** A small value, so that most runs rewrite the journal on disk a few times. */
export const LOG_SLACK_BYTES = 1000;

export interface Incarnation {
  readonly machine: MachineEnv;
  readonly plan: Plan;
  readonly policy: Policy;
  readonly settings: ReturnType<typeof settingsOf>;
  readonly timing: typeof DEFAULT_TIMING;
  readonly ttlMode: TtlMode;
  /** The time by which values end on this machine. */
  readonly nowMs: () => number;
  /** The grace of deleted keys, with what clocks may add to it. */
  readonly graceMs: number;
  readonly hasNear: boolean;
  /** Whether the node has a journal on disk. */
  readonly isKept: boolean;
}

export function incarnationOf(machine: MachineEnv, plan: Plan, policy: Policy): Incarnation {
  const { clock } = machine;
  const timing = { ...DEFAULT_TIMING, ...plan.timing, ...(plan.protocol === "redis" && servingTiming(plan)) };
  const { clockSkewMs = 0, clockDriftPpm = 0 } = plan;
  const ttlMode = ttlModeOf(plan, policy);
  const ttl = ttlMode === "relative" ? createRelativeTtlClock(clock, 0) : createAbsoluteTtlClock(clock, 0);
  return {
    machine,
    plan,
    policy,
    settings: settingsOf(plan, policy),
    timing,
    ttlMode,
    nowMs: () => ttl.nowMs(),
    graceMs:
      ttlMode === "relative" ? timing.graceMs / slowestRate(clockDriftPpm) : timing.graceMs + clockSkewMs,
    hasNear: usesNearCopies(plan, policy),
    isKept: plan.cluster.durability === "journal" && policy.durability.includes("journal"),
  };
}

/** Whether nodes find and join their cluster. Not every policy can change its members. */
export function isJoining({ cluster }: Plan, { hasFixedOwners }: Policy): boolean {
  return cluster.discovery === true && hasFixedOwners;
}

/** If a policy supports only wall clocks, it uses them even if the plan asks for other ones. */
function ttlModeOf({ cluster }: Plan, { ttlModes = ["absolute"] }: Policy): TtlMode {
  const { ttlMode = "absolute" } = cluster;
  return ttlModes.includes(ttlMode) ? ttlMode : "absolute";
}
