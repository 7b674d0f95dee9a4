import { faultKind } from "../world/faults/index.ts";
import type { Simulation } from "./simulation.ts";

/** The time between two looks is this share of the time so far, and at least a millisecond. */
const STEP_SHARE = 0.02;
const STEP_US_MIN = 1000;

/**
 * Runs a simulation from its start until all first members say that they are ready, and returns that time. Looking changes
 * nothing in the run.
 *
 * A fault may prolong the boot, and what it costs must not be taken for the boot. So the result is at most the start of the first
 * fault that is no error of a clock. It is 0 if the machines are never ready although nothing disturbs them.
 */
export async function runUntilBooted({ plan, kernel, nodes }: Simulation): Promise<number> {
  const members = plan.cluster.machines.filter((machine) => plan.cluster.spares?.includes(machine) !== true);
  const isReady = (machine: string): boolean =>
    nodes.has(machine) && nodes.get(machine)?.hasRecovered?.() !== false;
  const faultUs = plan.faults
    .filter(({ kind }) => faultKind(kind)?.clockFault === undefined)
    .reduce((first, { startMs }) => Math.min(first, Math.round(startMs * 1000)), Infinity);
  const untilUs = Math.min(faultUs, plan.phases.healMs * 1000);
  for (let atUs = 0; atUs < untilUs; atUs += Math.max(STEP_US_MIN, Math.round(atUs * STEP_SHARE))) {
    await kernel.run(atUs);
    if (kernel.inspect(() => members.every(isReady))) return atUs;
  }
  return Number.isFinite(faultUs) ? faultUs : 0;
}
