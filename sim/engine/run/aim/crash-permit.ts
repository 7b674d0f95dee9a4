/** Enforces the fault budget for crashes by aimed faults and leader terms, which are not known when the plan is drawn. */
import { clusterOf } from "../../contract/plan.ts";
import { minorityOf } from "../../plan/scenario/scenario.ts";
import { kindOfFault, outagesOf } from "../../world/faults/index.ts";
import type { Simulation } from "../simulation.ts";

/**
 * A crash must not overlap another outage of its machine. Without a journal, the number of machines that lose their memory during
 * the whole run must stay within the budget, because the simulator cannot see when a policy's own recovery has ended.
 *
 * @returns whether the victims may crash now. If so, their outage is recorded
 */
export function mayCrash(simulation: Simulation, victims: readonly string[], untilUs: number): boolean {
  const { plan, kernel, world, budget, observed } = simulation;
  const { forgettingMax = minorityOf(plan.cluster.replication) } = plan;
  const outages = (observed.outages ??= plan.faults.flatMap((fault) =>
    outagesOf(kindOfFault(fault), fault, clusterOf(plan)),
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
