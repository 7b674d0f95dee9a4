/**
 * Measures the CPU costs of policies on this computer, then checks how well the simulator predicts throughput
 * with them.
 */
import { availableParallelism, cpus } from "node:os";
import process from "node:process";
import { subjectBaseName } from "../../engine/contract/subject-text.ts";
import type { System } from "../../engine/contract/system.ts";
import {
  CALIBRATION_FORMAT,
  calibratedName,
  type Calibration,
} from "../../engine/plan/scenario/calibration.ts";
import type { Policy } from "../../../src/index.ts";
import {
  type Accuracy,
  accuracyOf,
  type RateComparison,
  type Condition,
  CONDITIONS,
  measureRates,
} from "./check-costs.ts";
import { measureCosts, REFERENCE_POLICY, rounded } from "./measure-costs.ts";
import { fitOneWayUs, predict } from "./predict.ts";
import type { CalibrationEnvironment } from "./real-cluster.ts";

export interface Calibrated {
  readonly calibration: Calibration;
  readonly comparisons: readonly RateComparison[];
  readonly accuracy: Accuracy;
}

export interface CalibrateOptions extends CalibrationEnvironment {
  /** A factor applied to all measurement durations, so that tests can shorten them. Default: 1. */
  readonly pace?: number;
  readonly conditions?: readonly Condition[];
}

/**
 * @param system the cache system, which must include the named policies
 * @throws CalibrationError
 */
export async function calibrateCpu(
  system: System,
  named: readonly string[],
  options: CalibrateOptions,
): Promise<Calibrated> {
  const { pace = 1, conditions = CONDITIONS, signal, onProgress } = options;
  // Add a second policy if only one was named, because the prediction error is measured on the throughput
  // ratios between policies.
  const policies =
    named.length > 1 ? named : [...named, named.includes(REFERENCE_POLICY) ? "abd" : REFERENCE_POLICY];
  const keepsJournal = (policy: string): boolean =>
    (system.policies as readonly Policy[]).some(
      ({ name, durability }) => name === subjectBaseName(policy) && durability.includes("journal"),
    );
  const costs = await measureCosts(policies, options, pace);
  const rates = await measureRates(policies, conditions, keepsJournal, options, pace);
  const cores = availableParallelism();
  const computer = { ...costs, cores, oneWayUs: await fitOneWayUs(system, { ...costs, cores }) };
  const comparisons: RateComparison[] = [];
  for (const rate of rates) {
    signal?.throwIfAborted();
    onProgress?.(`simulating ${comparisons.length + 1} of ${rates.length}`);
    comparisons.push({ ...rate, predicted: await predict(system, rate.policy, rate.condition, computer) });
  }
  const accuracy = accuracyOf(comparisons);
  const calibration: Calibration = {
    format: CALIBRATION_FORMAT,
    version: 1,
    computer: `${cpus()[0]?.model.trim() ?? process.arch}, ${cores} cores, Node.js ${process.versions.node}`,
    error: {
      ratios: { mean: rounded(accuracy.mean), p90: rounded(accuracy.p90) },
      pairs: accuracy.pairs,
      values: { mean: rounded(accuracy.meanOfValues), p90: rounded(accuracy.p90OfValues) },
    },
    system: costs.system,
    // Omit policies whose predictions were not checked, since the reported error does not apply to them.
    policies: Object.fromEntries(
      Object.entries(costs.policies).filter(([name]) => policies.map(calibratedName).includes(name)),
    ),
  };
  return { calibration, comparisons, accuracy };
}
