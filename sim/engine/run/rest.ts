/** Waits until a healed system is quiescent, and inspects its machines. */
import type { Gauge } from "../contract/counter-log.ts";
import { promisesFor } from "../contract/conditional-promises.ts";
import type { Invariant, MachineEnd, RunRecord } from "../contract/invariant.ts";
import { runUntil } from "./run-until.ts";
import type { Simulation } from "./simulation.ts";

/**
 * Each machine's resource usage, sampled at the first moment when every gauge was within its limit for an
 * idle node, or else at the last check.
 */
export type Leftovers = ReadonlyMap<string, readonly Gauge[]>;

/**
 * Runs until each machine has been seen at least once without leftover resources. Background work holds
 * resources briefly, so the machines may never all be clean at the same moment.
 */
export async function runUntilClean({ kernel, nodes }: Simulation, limitUs: number): Promise<Leftovers> {
  const leftovers = new Map<string, readonly Gauge[]>();
  const isClean = (gauges: readonly Gauge[] = []): boolean => gauges.every(({ level, max }) => level <= max);
  function look(): boolean {
    for (const [machine, node] of nodes) {
      const known = leftovers.get(machine);
      const gauges = known !== undefined && isClean(known) ? known : node.leftovers?.();
      if (gauges !== undefined) leftovers.set(machine, gauges);
    }
    return [...leftovers.values()].every((gauges) => isClean(gauges));
  }
  await runUntil(kernel, () => kernel.inspect(look), limitUs);
  return leftovers;
}

export function lookAtMachines({ plan, kernel, world, nodes }: Simulation, left: Leftovers): MachineEnd[] {
  return kernel.inspect(() =>
    plan.cluster.machines.map((machine) => {
      const { incarnation, bootedAtUs } = world.machine(machine);
      const node = nodes.get(machine);
      return {
        machine,
        incarnation,
        isUp: node !== undefined,
        bootedAtUs,
        replicas: node?.replicas() ?? [],
        leftovers: left.get(machine),
        ...(node?.isFull?.() === true && { isFull: true }),
        members: node?.members?.() ?? undefined,
      };
    }),
  );
}

export interface Rest {
  readonly machines: readonly MachineEnd[];
  readonly unmet: readonly Invariant[];
}

/**
 * Runs the idle system until all invariants that it guarantees for the idle state hold, but for at most
 * `limitUs`. No operation may be in progress.
 * @param recordOf builds the record that the run would have if it ended now
 */
export async function runToRest(
  simulation: Simulation,
  invariants: readonly Invariant[],
  limitUs: number,
  recordOf: (machines: readonly MachineEnd[]) => RunRecord,
): Promise<Rest> {
  const { kernel } = simulation;
  const untilUs = kernel.nowUs + limitUs;
  const awaited = promisedAtRest(simulation, invariants);
  const awaitsLeftovers = awaited.some(({ name }) => name === "no-leftovers");
  const leftovers = await runUntilClean(simulation, awaitsLeftovers ? untilUs : kernel.nowUs);
  let machines: readonly MachineEnd[] = [];
  let record: RunRecord | undefined;
  const isUnmet = (invariant: Invariant): boolean =>
    invariant.check((record ??= recordOf(machines))).length > 0;
  function holds(): boolean {
    [machines, record] = [lookAtMachines(simulation, leftovers), undefined];
    return !awaited.some(isUnmet);
  }
  const isReached = await runUntil(kernel, holds, untilUs);
  return { machines, unmet: isReached ? [] : awaited.filter(isUnmet) };
}

function promisedAtRest({ plan, guarantees }: Simulation, invariants: readonly Invariant[]): Invariant[] {
  const promises = promisesFor(guarantees, plan.policy, plan.cluster.replication);
  return invariants.filter(
    ({ name, isAtRest, isUnconditional }) =>
      isAtRest === true && (isUnconditional === true || promises.includes(name)),
  );
}
