/**
 * Accounts for the error of the CPU cost model in simulated throughputs. Confidence intervals cover only the variation between
 * seeds.
 */
import type { Measure } from "../../engine/check/measures/measure.ts";
import type { Scenario } from "../../engine/plan/scenario/scenario.ts";
import type { CpuModel, Estimate } from "./statistics.ts";

/** The worst relative error of throughput ratios that was seen with assumed CPU costs: see `docs/decisions/0051-cpu-costs.md`. */
const ASSUMED_ERROR = 2.6;

/** The CPU cost model, if a measure depends on it. Throughput does, and so does the latency of clients that never pause. */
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

/** Whether two estimates are so close that the CPU model's error leaves their order open. */
export function areWithinError(a: Estimate, b: Estimate): boolean {
  const error = Math.max(a.model?.error ?? 0, b.model?.error ?? 0);
  if (error === 0 || a.value === null || b.value === null) return false;
  return Math.max(a.value, b.value) <= Math.min(a.value, b.value) * (1 + error);
}

/** Widens an interval by the calibration's error. Assumed costs add no error, because they are a premise of the study. */
export function withCalibrationError(estimate: Estimate): Estimate {
  const { low, high, model } = estimate;
  const factor = 1 + (model?.valueError ?? 0);
  return { ...estimate, low: low / factor, high: high * factor };
}
