import { movesMachines } from "../contract/members.ts";
import { clusterOf, type Plan } from "../contract/plan.ts";
import type { System } from "../contract/system.ts";
import type { SystemNode } from "../contract/system-node.ts";
import { type Fault, kindOfFault, outagesOf } from "../world/faults/index.ts";
import type { BuiltWorld } from "../world/world.ts";
import { minorityOf } from "../plan/scenario/scenario.ts";
import { createLostMachines } from "./lost-machines.ts";

/** Finds out when the system can survive a fault. */
export interface FaultGate {
  /** Whether the fault may begin now. If so, it counts as begun. */
  take(fault: Fault): boolean;
  /** Whether these machines may be lost for good now, with their disks. If so, they count as lost. */
  lose(machines: readonly string[]): boolean;
}

const ALWAYS: FaultGate = { take: () => true, lose: () => true };

/** A machine that a fault has hit. */
interface LastFault {
  /** The incarnation that ended. 0 if nobody knows whether one did. */
  readonly incarnation: number;
  readonly forgets: boolean;
}

/** For a system that does not say when it has recovered, the budget has kept the faults apart when they were drawn. */
export function createFaultGate(
  plan: Plan,
  { tellsRecovery }: Pick<System, "tellsRecovery">,
  world: BuiltWorld,
  nodeOf: (machine: string) => SystemNode | undefined,
  nowMs: () => number,
): FaultGate {
  if (tellsRecovery !== true || plan.overBudget?.forgettingFromMs !== undefined) return ALWAYS;
  const crashes = createCrashGate(plan, world, nodeOf, nowMs);
  if (!movesMachines(plan)) return { ...ALWAYS, ...crashes };
  const losses = createLostMachines(plan, nodeOf, nowMs);
  return {
    lose: losses.lose,
    take(fault) {
      if (!losses.allow(fault) || !crashes.take(fault)) return false;
      losses.note(fault);
      return true;
    },
  };
}

/**
 * Keeps the faults of a plan with `forgettingMax` from taking what the system had confirmed from too many machines at
 * a time. A machine counts from its crash until it has recovered, which it says itself. If it says so too early, the
 * next crash shows that.
 */
function createCrashGate(
  plan: Plan,
  world: BuiltWorld,
  nodeOf: (machine: string) => SystemNode | undefined,
  nowMs: () => number,
): Pick<FaultGate, "take"> {
  const { forgettingMax } = plan;
  const cluster = clusterOf(plan);
  if (forgettingMax === undefined) {
    // The budget has kept these faults apart, but could not know which machines would drop their memory by themselves.
    return {
      take(fault) {
        const forgotten = kindOfFault(fault).forgets(fault, cluster);
        if (forgotten.length === 0) return true;
        const startingOver = cluster.machines.filter(
          (machine) => !forgotten.includes(machine) && nodeOf(machine)?.isStartingOver?.() === true,
        );
        return (
          startingOver.length === 0 ||
          startingOver.length + forgotten.length <= minorityOf(plan.cluster.replication)
        );
      },
    };
  }
  const lastFaults = new Map<string, LastFault>();
  /** The end of a fault that may crash machines at any time until then. */
  let reservedUntilMs = Number.NEGATIVE_INFINITY;

  const isDown = (machine: string): boolean => {
    const { isUp, incarnation } = world.machine(machine);
    return !isUp || lastFaults.get(machine)?.incarnation === incarnation;
  };

  /** Also a machine that has never crashed, while it starts: the others cannot tell the difference. */
  function lacks(machine: string): boolean {
    const last = lastFaults.get(machine);
    if (isDown(machine)) return last?.forgets !== false;
    return last?.forgets !== false && nodeOf(machine)?.hasRecovered?.() !== true;
  }

  return {
    take(fault) {
      const kind = kindOfFault(fault);
      const machines = outagesOf(kind, fault, cluster).map(({ machine }) => machine);
      if (machines.length === 0) return true;
      if (nowMs() < reservedUntilMs || machines.some(isDown)) return false;
      const forgotten = kind.forgets(fault, cluster);
      const lacking = cluster.machines.filter((machine) => !forgotten.includes(machine) && lacks(machine));
      if (kind.isOneCrash !== true) {
        if (forgotten.length > 0 && lacking.length > 0) return false;
        reservedUntilMs = fault.endMs;
      } else if (forgotten.length > 0 && lacking.length + forgotten.length > forgettingMax) return false;
      for (const machine of machines) {
        const incarnation = kind.isOneCrash === true ? world.machine(machine).incarnation : 0;
        // A machine that had not caught up yet still lacks that data, even if it keeps its disk.
        lastFaults.set(machine, { incarnation, forgets: forgotten.includes(machine) || lacks(machine) });
      }
      return true;
    },
  };
}
