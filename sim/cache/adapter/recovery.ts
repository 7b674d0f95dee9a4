import { IN_FLIGHT } from "../../../src/base/in-flight.ts";
import { DEFAULT_HEALTH } from "../../../src/base/observe/node-health.ts";
import { DEFAULT_TIMING, type Policy } from "../../../src/index.ts";
import type { LongCalls, Recovery } from "../../engine/contract/invariant.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { latencySampler } from "../../engine/world/network/latency.ts";
import { BATCH_KEYS } from "../workload/api/concurrent-loads.ts";
import { settingsOf } from "./cache-settings.ts";
import { API_NAMES } from "../workload/api-names.ts";
import { PATIENCE_ROUNDS } from "../../../src/node/change-watchdog.ts";

/** The bounds that a policy states, with the settings of a plan. */
export function recoveryOf(plan: Plan, policy: Policy): Recovery | undefined {
  const { faultBudget, hasFixedOwners, parameters = [] } = policy;
  if (faultBudget.recoveryMs === undefined) return undefined;
  const given = settingsOf(plan, policy);
  const usual = parameters.map(({ name, usualFor }) => [name, usualFor(plan.cluster.replication)] as const);
  const timing = { ...DEFAULT_TIMING, ...plan.timing };
  const settings = {
    timing,
    health: { ...DEFAULT_HEALTH, ...given.health },
    parameters: { ...Object.fromEntries(usual), ...given.parameters },
  };
  return {
    boundMs: faultBudget.recoveryMs(settings),
    changeMs: faultBudget.changeMs?.(settings) ?? 0,
    givenUpChangeMs: faultBudget.waitsForUndecidedChange === true ? PATIENCE_ROUNDS * timing.repairMs : 0,
    retryMs: Math.max(timing.retryMs, timing.retryMsMax),
    triesForMs: hasFixedOwners ? timing.graceMs * IN_FLIGHT.operation : Infinity,
    longCalls: longCallsOf(plan),
    queuesByKey: plan.protocol === "redis",
  };
}

/**
 * Of the longest API operation: `load` loads a batch key by key, with up to four round trips each. It may begin that when half of its
 * time is over.
 */
const ROUND_TRIPS_MAX = 2 * BATCH_KEYS.length * 4;
/** A round trip waits for the slower of two replicas. This is their median. */
const SLOWER_OF_TWO = Math.SQRT1_2;

/** How long API operations may need while nothing is wrong. */
export function longCallsOf({ network, cluster, disk, detours, timing }: Plan): LongCalls {
  const networkMs = 2 * latencySampler(network.latency)(SLOWER_OF_TWO);
  const syncMs = cluster.durability === "journal" && disk ? latencySampler(disk.sync)(SLOWER_OF_TWO) : 0;
  // A node that skips its own vote may have to wait for the retry.
  const detourMs = (detours?.["skip-own-vote"] ?? 0) * (timing?.["retryMs"] ?? DEFAULT_TIMING.retryMs);
  const neededMs = ROUND_TRIPS_MAX * (networkMs + syncMs + detourMs);
  return Object.fromEntries(API_NAMES.map((name) => [name, neededMs]));
}
