/**
 * Computes when the measurement window begins. This depends only on the scenario, so all policies get the
 * same window.
 */
import type { Scenario } from "../scenario/scenario.ts";
import { typicalDelayMs } from "./draw-plan-rounds.ts";

/** The time that machines get to boot: a second, or this many message delays on a slow network. */
const BOOT = { msMin: 1000, delays: 12 };

export function windowStartMs({ cluster, workload, network, phases, faults }: Scenario): number {
  const { beginsMs = 0 } = workload;
  if (beginsMs > 0) return beginsMs;
  // If the scenario specifies where the leader must be, allow twice the boot time, so that this leader can be
  // elected.
  const bootMs =
    (cluster.leader === undefined ? 1 : 2) * Math.max(BOOT.msMin, BOOT.delays * typicalDelayMs(network));
  // Start the window at most halfway to the end of the fault phase, or of any fault's `between` period, so
  // that a short run or an early fault is still measured.
  const endsMs = faults.map(({ between }) => between?.max ?? Infinity);
  return Math.floor(Math.min(bootMs, Math.min(phases.safetyMs, ...endsMs) / 2));
}

/**
 * Makes the clients start when the measurement window does. If their operations would not fit then, the first
 * ones become a warm-up.
 */
export function withClientsAfterBoot(scenario: Scenario): Scenario {
  const { workload, phases } = scenario;
  const neededMs = workload.operations * ((workload.gap ?? workload.think)?.max ?? 0);
  const latestMs = Math.max(workload.beginsMs ?? 0, Math.floor(phases.safetyMs + phases.settleMs - neededMs));
  return { ...scenario, workload: { ...workload, beginsMs: Math.min(windowStartMs(scenario), latestMs) } };
}
