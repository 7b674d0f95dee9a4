import { membersAtFirst, movesMachines } from "../contract/members.ts";
import { clusterOf } from "../contract/plan.ts";
import type { System } from "../contract/system.ts";
import { type Fault, kindOfFault, outagesOf } from "../world/faults/index.ts";
import type { BuiltWorld } from "../world/world.ts";
import { minorityOf } from "../plan/scenario/scenario.ts";
import type { BudgetedRun, FaultBudget } from "./fault-budget.ts";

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
  run: BudgetedRun,
  { tellsRecovery }: Pick<System, "tellsRecovery">,
  world: BuiltWorld,
  budget: FaultBudget,
): FaultGate {
  const { plan } = run;
  if (tellsRecovery !== true || plan.overBudget?.forgettingFromMs !== undefined) return ALWAYS;
  const crashes = withOperatorFaults(createCrashGate(run, world, budget), budget);
  return movesMachines(plan) ? withLostMachines(crashes, run, budget) : { ...ALWAYS, ...crashes };
}

/** Holds back what would exceed the budget only because of a foreign disk or a new name. */
function withOperatorFaults(crashes: Pick<FaultGate, "take">, budget: FaultBudget): Pick<FaultGate, "take"> {
  let renamed: string | null = null;
  return {
    take(fault) {
      // Before a cluster is founded, one old disk beside empty ones looks like a cluster that has lost its majority.
      if (fault.kind === "foreign-disk" && budget.members() === null) return false;
      if (renamed !== null && budget.victimsOf(fault).length > 0) {
        // The former name is a member without data until the cluster has removed it.
        if (!budget.isRestored(renamed) || budget.members()?.isChanging !== false) return false;
        renamed = null;
      }
      if (!crashes.take(fault)) return false;
      if (fault.kind === "new-name") renamed = fault.machine;
      return true;
    },
  };
}

/** With discovery, a machine that is removed is lost with its disk. That shares the budget with the crashes. */
function withLostMachines(
  crashes: Pick<FaultGate, "take">,
  { plan, nodeOf }: BudgetedRun,
  budget: FaultBudget,
): FaultGate {
  const most = Math.max(minorityOf(plan.cluster.replication), plan.forgettingMax ?? 0);
  let lost: readonly string[] = [];
  function lacking(): string[] {
    lost = lost.filter((id) => !budget.isRestored(id));
    return budget.lacking();
  }
  return {
    lose(machines) {
      // A first start waits for all of its machines.
      if (budget.members() === null) return false;
      const starting = membersAtFirst(plan).filter((id) => nodeOf(id)?.hasRecovered?.() === false);
      const together = new Set([...lacking(), ...starting, ...machines]);
      // The loader has already checked the machines that one change removes together.
      if (together.size > Math.max(most, machines.length)) return false;
      lost = [...lost, ...machines];
      budget.charge(machines);
      return true;
    },
    take(fault) {
      const victims = budget.victimsOf(fault);
      const isTooMuch = victims.length > 0 && new Set([...lacking(), ...victims]).size > most;
      if ((isTooMuch && lost.length > 0) || !crashes.take(fault)) return false;
      budget.charge(victims, fault.endMs);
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
  { plan, nodeOf, nowMs }: BudgetedRun,
  world: BuiltWorld,
  budget: FaultBudget,
): Pick<FaultGate, "take"> {
  const { forgettingMax } = plan;
  const cluster = clusterOf(plan);
  if (forgettingMax === undefined) {
    // The budget has kept these faults apart, but could not know which machines would drop their memory by themselves.
    return {
      take(fault) {
        const forgotten = budget.victimsOf(fault);
        if (forgotten.length === 0) return true;
        const startingOver = budget.startingOver().filter((machine) => !forgotten.includes(machine));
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
      const forgotten = budget.victimsOf(fault);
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
