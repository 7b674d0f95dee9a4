import { IN_FLIGHT } from "../../../src/base/in-flight.ts";
import { DEFAULT_HEALTH } from "../../../src/base/observe/node-health.ts";
import { DEFAULT_TIMING, type Policy } from "../../../src/index.ts";
import type { Recovery } from "../../engine/contract/invariant.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { settingsOf } from "./cache-settings.ts";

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
    retryMs: Math.max(timing.retryMs, timing.retryMsMax),
    triesForMs: hasFixedOwners ? timing.graceMs * IN_FLIGHT.operation : Infinity,
  };
}
