/**
 * Keeps crashes within the limit that the system is meant to tolerate. It covers crashes that a protocol step
 * or a leader change triggers, whose times are not known when the plan is generated.
 */
import { faultyClusterOf } from "../../contract/plan.ts";
import { minorityOf } from "../../plan/scenario/scenario.ts";
import { kindOfFault } from "../../world/faults/index.ts";
import type { Simulation } from "../simulation.ts";

/**
 * Decides whether the machines may crash now. A crash must not overlap another outage of the same machine.
 * Without a write-ahead log, only a limited number of machines may lose their memory in the whole run,
 * because the simulator cannot see when a policy has finished recovering.
 * @returns whether the crash is allowed. If so, the outage is recorded
 */
export function mayCrash(simulation: Simulation, victims: readonly string[], untilUs: number): boolean {
  const { plan, kernel, world, budget, observed } = simulation;
  const { forgettingMax = minorityOf(plan.cluster.replication) } = plan;
  const outages = (observed.outages ??= plan.faults.flatMap((fault) =>
    kindOfFault(fault).outages(fault, faultyClusterOf(plan)),
  ));
  const [startMs, endMs] = [kernel.nowUs / 1000, untilUs / 1000];
  const isFree = (machine: string): boolean =>
    world.machine(machine).isUp &&
    !outages.some((other) => other.machine === machine && other.startMs <= endMs && startMs <= other.endMs);
  if (!victims.every(isFree)) return false;
  if (
    !budget.isDurable &&
    new Set([...victims, ...outages.map(({ machine }) => machine)]).size > forgettingMax
  )
    return false;
  outages.push(...victims.map((machine) => ({ machine, startMs, endMs })));
  return true;
}
