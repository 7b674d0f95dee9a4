/** A simulated throughput is only as good as the CPU costs behind it. Its interval does not show that, since it is one over seeds. */
import type { Measure } from "../../engine/check/measures/measure.ts";
import type { Scenario } from "../../engine/plan/scenario/scenario.ts";
import type { CpuModel, Estimate } from "./statistics.ts";

/** With the same costs for all policies, ratios were wrong by up to this much: see `docs/decisions/0051-cpu-costs.md`. */
const ASSUMED_ERROR = 2.6;

/** What a measure rests on, if that is the CPU costs. The latency of clients that never pause is their number over the throughput. */
export function cpuModelOf({ name, quantile }: Measure, { cpu, workload }: Scenario): CpuModel | undefined {
  const model = modelOf(cpu);
  const isUnderLoad = quantile !== undefined && workload.think?.max === 0 && model.cpu !== "none";
  return name === "throughput" || isUnderLoad ? model : undefined;
}

function modelOf(cpu: Scenario["cpu"]): CpuModel {
  if (cpu?.calibration?.content !== undefined) {
    const { computer, error } = cpu.calibration.content;
    const source = `${cpu.calibration.file}: ${computer}; ${error.pairs} ratios checked`;
    return { cpu: "calibrated", error: error.ratios.p90, valueError: error.values.p90, source };
  }
  const hasCosts = cpu !== undefined && cpu.operationUs + cpu.messageUs + cpu.kilobyteUs + cpu.syncUs > 0;
  return hasCosts ? { cpu: "assumed", error: ASSUMED_ERROR } : { cpu: "none", error: 0 };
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
  const factor = 1 + (model?.valueError ?? 0);
  return { ...estimate, low: low / factor, high: high * factor };
}
