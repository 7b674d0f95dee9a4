/** Derives the settings for one incarnation of a cache node from the plan. */
import {
  createAbsoluteTtlClock,
  createRelativeTtlClock,
  DEFAULT_HEALTH,
  DEFAULT_TIMING,
  type Policy,
  slowestRate,
  type TtlMode,
} from "../../../src/index.ts";
import { comparesClocks } from "../../../src/node/time-check.ts";
import { majorityOf } from "../../../src/replication/membership/placement.ts";
import { CLOCK_TOLERANCE_MS } from "../../../src/storage/ttl/cluster-time.ts";
import type { ClockBounds } from "../../engine/contract/invariant.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { clocksBeyondSkew, outvotedFaults } from "../../engine/plan/clock-band.ts";
import { WALL_START_MS } from "../../engine/world/clocks/machine-clock.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { servingTiming, settingsOf } from "./cache-settings.ts";
import { knownFaults, usesNearCopies } from "./uses.ts";

/**
 * Keeps the audit log short. The simulator receives each entry as it is written, and retained entries would
 * survive V8's young generation, which makes them expensive to collect.
 */
export const JOURNAL_ENTRIES_MAX = 100;
/**
 * How far the write-ahead log may exceed its live data. This is small, so that most runs rewrite the log a
 * few times.
 */
export const LOG_SLACK_BYTES = 1000;

export interface Incarnation {
  readonly machine: MachineEnv;
  readonly plan: Plan;
  readonly policy: Policy;
  readonly settings: ReturnType<typeof settingsOf>;
  readonly timing: typeof DEFAULT_TIMING;
  readonly ttlMode: TtlMode;
  /** Returns the time against which TTLs expire on this machine. */
  readonly nowMs: () => number;
  /** The tombstone grace period, plus the allowance for clock skew or drift. */
  readonly graceMs: number;
  readonly hasNear: boolean;
  /** Whether the node has a write-ahead log. */
  readonly isKept: boolean;
}

/**
 * The clock errors that the policy tolerates in this plan. Undefined if it does not support clock faults at
 * all.
 */
export function clockBoundsOf(plan: Plan, policy: Policy): ClockBounds | undefined {
  if (policy.supports?.clockFaults === false) return undefined;
  const { health, parameters } = settingsOf(plan, policy);
  const defaults = (policy.parameters ?? []).map(
    (each) => [each.name, each.usualFor(plan.cluster.replication)] as const,
  );
  const bounds = policy.faultBudget.clockBounds?.({
    timing: { ...DEFAULT_TIMING, ...plan.timing },
    health: { ...DEFAULT_HEALTH, ...health },
    parameters: { ...Object.fromEntries(defaults), ...parameters },
    ttlMode: ttlModeOf(plan, policy),
  });
  const { replication } = plan.cluster;
  const needed =
    policy.acknowledgedBy?.(replication, { ...Object.fromEntries(defaults), ...parameters }) ?? 1;
  // A node that can serve a key alone trusts its own clock while it reaches nobody. Other releases always do.
  const isOutvoted =
    Math.min(needed, majorityOf(replication)) > 1 &&
    comparesClocks(policy) &&
    plan.releases === undefined &&
    (plan.changes ?? []).length === 0;
  return { ...bounds, ...(isOutvoted && { outvotedErrorMs: 2 * CLOCK_TOLERANCE_MS }) };
}

/**
 * Whether the nodes compare their clocks, as they do for users. If all clocks stay within the plan's skew,
 * the comparison changes no result, so such plans are spared its messages.
 */
export function needsClockChecks(plan: Plan): boolean {
  return plan.releases !== undefined || clocksBeyondSkew(plan) !== null;
}

/**
 * The time against which absolute TTLs expire on a machine. That is its own wall time, unless the majority's
 * clocks outvote it.
 */
function expiryTimeOf(machine: MachineEnv, plan: Plan, policy: Policy): () => number {
  const ttl = createAbsoluteTtlClock(machine.clock, 0);
  return () => {
    const ownMs = ttl.nowMs();
    const trueMs = WALL_START_MS + machine.trueUs() / 1000;
    if (Math.abs(ownMs - trueMs) <= (plan.clockSkewMs ?? 0) + CLOCK_TOLERANCE_MS) return ownMs;
    const isOutvoted =
      clockBoundsOf(plan, policy)?.outvotedErrorMs !== undefined &&
      outvotedFaults({ ...plan, faults: knownFaults(plan) }).length > 0;
    return isOutvoted ? trueMs : ownMs;
  };
}

export function incarnationOf(machine: MachineEnv, plan: Plan, policy: Policy): Incarnation {
  const { clock } = machine;
  const timing = { ...DEFAULT_TIMING, ...plan.timing, ...(plan.protocol === "redis" && servingTiming(plan)) };
  const { clockSkewMs = 0, clockDriftPpm = 0 } = plan;
  const ttlMode = ttlModeOf(plan, policy);
  const relative = ttlMode === "relative" ? createRelativeTtlClock(clock, 0) : null;
  return {
    machine,
    plan,
    policy,
    settings: settingsOf(plan, policy),
    timing,
    ttlMode,
    nowMs: relative === null ? expiryTimeOf(machine, plan, policy) : () => relative.nowMs(),
    graceMs:
      ttlMode === "relative" ? timing.graceMs / slowestRate(clockDriftPpm) : timing.graceMs + clockSkewMs,
    hasNear: usesNearCopies(plan, policy),
    isKept: plan.cluster.durability === "journal" && policy.durability.includes("journal"),
  };
}

/**
 * Whether nodes discover and join their cluster, which requires a policy that supports membership changes.
 */
export function isJoining({ cluster }: Plan, { hasFixedOwners }: Policy): boolean {
  return cluster.discovery === true && hasFixedOwners;
}

/** Returns the plan's TTL mode, or "absolute" if the policy does not support that mode. */
function ttlModeOf({ cluster }: Plan, { ttlModes = ["absolute"] }: Policy): TtlMode {
  const { ttlMode = "absolute" } = cluster;
  return ttlModes.includes(ttlMode) ? ttlMode : "absolute";
}
