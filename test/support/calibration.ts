import type { Calibration } from "../../sim/engine/plan/scenario/calibration.ts";
import type { HandlerCosts, SystemCosts } from "../../sim/engine/world/machines/cpu-costs.ts";

const FREE_SYSTEM: SystemCosts = {
  wakeUs: 0,
  readUs: 0,
  writeUs: 0,
  replyUs: 0,
  kilobyteUs: 0,
  appendUs: 0,
  appendedKilobyteUs: 0,
  syncUs: 0,
  clientUs: 0,
};

/** Builds a CPU calibration in which every cost that is not given is zero. */
export function calibrationWith(
  {
    getUs = 0,
    setUs = 0,
    messages = {},
    ...system
  }: Partial<SystemCosts & Omit<HandlerCosts, "otherMessages">> = {},
  policies: readonly string[] = ["abd"],
): Calibration {
  const handlers = { getUs, setUs, messages, otherMessages: { eachUs: 0, recordUs: 0 } };
  return {
    format: "cache-sim/calibration",
    version: 1,
    computer: "none",
    error: { ratios: { mean: 0.1, p90: 0.2 }, pairs: 6, values: { mean: 0.3, p90: 0.5 } },
    system: { ...FREE_SYSTEM, ...system },
    policies: Object.fromEntries(policies.map((policy) => [policy, handlers])),
  };
}
