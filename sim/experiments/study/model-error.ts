/** A simulated throughput is only as good as the CPU costs behind it. Its interval does not show that, since it is one over seeds. */
import type { Scenario } from "../../engine/plan/scenario/scenario.ts";
import type { Estimate, ThroughputModel } from "./statistics.ts";

/** With the same costs for all policies, ratios were wrong by up to this much: see `docs/decisions/0051-cpu-costs.md`. */
const ASSUMED_ERROR = 2.6;

export function throughputModelOf({ cpu }: Scenario): ThroughputModel {
  const content = cpu?.calibration?.content;
  if (content !== undefined) return { cpu: "calibrated", error: content.error.p90 };
  return cpu === undefined ? { cpu: "none", error: 0 } : { cpu: "assumed", error: ASSUMED_ERROR };
}

/** Whether the model cannot say which of two is higher. */
export function areWithinError(a: Estimate, b: Estimate): boolean {
  const error = Math.max(a.model?.error ?? 0, b.model?.error ?? 0);
  if (error === 0 || a.value === null || b.value === null) return false;
  return Math.max(a.value, b.value) <= Math.min(a.value, b.value) * (1 + error);
}

/** The interval with the error of a calibration. Assumed costs are the premise of a study, and so have none of their own. */
export function withCalibrationError(estimate: Estimate): Estimate {
  const { low, high, model } = estimate;
  if (model?.cpu !== "calibrated") return estimate;
  return { ...estimate, low: low / (1 + model.error), high: high * (1 + model.error) };
}
