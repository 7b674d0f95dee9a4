/** Keeps aimed crashes of nodes within the fault budget, which could not count them when the plan was drawn. */
import { clusterOf } from "../../contract/plan.ts";
import { minorityOf } from "../../plan/scenario/scenario.ts";
import { type AimedFault, CRASHING } from "../../world/faults/aimed.ts";
import { kindOfFault, outagesOf } from "../../world/faults/index.ts";
import type { Injection } from "../../world/moments.ts";
import type { Simulation } from "../simulation.ts";
import { victimsOf } from "./inject.ts";

/**
 * A crash must not overlap another outage of its machine. Without a journal, the machines that lose their memory in the whole run must
 * stay within the budget, because the harness cannot see when a policy's own recovery has ended.
 *
 * @returns a function that says whether the fault may hit now, and if so counts it
 */
export function createCrashPermit(
  simulation: Simulation,
): (fault: AimedFault, injection: Injection) => boolean {
  const { plan, kernel, world, budget } = simulation;
  const cluster = clusterOf(plan);
  const { forgettingMax = minorityOf(plan.cluster.replication) } = plan;
  const outages = plan.faults.flatMap((fault) => outagesOf(kindOfFault(fault), fault, cluster));
  return (fault, injection) => {
    if (!CRASHING.includes(fault.effect)) return true;
    const victims = victimsOf(simulation, fault, injection);
    const [startMs, endMs] = [kernel.nowUs / 1000, injection.untilUs / 1000];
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
  };
}
