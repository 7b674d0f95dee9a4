import { membersAtFirst, movesMachines } from "../contract/members.ts";
import { faultyClusterOf } from "../contract/plan.ts";
import type { System } from "../contract/system.ts";
import { type Fault, kindOfFault } from "../world/faults/index.ts";
import type { BuiltWorld } from "../world/world.ts";
import { minorityOf } from "../plan/scenario/scenario.ts";
import type { BudgetedRun, FaultBudget } from "./fault-budget.ts";

/** Permits a fault only when the system is expected to survive it, according to the fault budget. */
export interface FaultGate {
  /** Whether the fault may begin now. If so, it counts as begun. */
  take(fault: Fault): boolean;
  /** Whether these machines may be destroyed now, with their disks. If so, they count as lost. */
  lose(machines: readonly string[]): boolean;
}

const ALWAYS: FaultGate = { take: () => true, lose: () => true };

interface LastFault {
  /**
   * The number of the machine's incarnation (process lifetime) that the fault ended, or 0 if it is unknown
   * whether the fault ended one.
   */
  readonly incarnation: number;
  readonly forgets: boolean;
}

/**
 * Creates the check that decides whether a fault may start. It permits every fault if the system does not
 * report when it has recovered, because the faults were then spaced apart when the plan was generated.
 */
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

/**
 * Extends the check that permits crashes with the rules for two operator mistakes: restarting a machine on
 * its disk from an earlier cluster (`foreign-disk`), or under a new name (`new-name`).
 */
function withOperatorFaults(crashes: Pick<FaultGate, "take">, budget: FaultBudget): Pick<FaultGate, "take"> {
  let renamed: string | null = null;
  return {
    take(fault) {
      // Skip this fault until the cluster has formed. Before that, one old disk among empty ones looks like a
      // cluster that has lost its majority.
      if (fault.kind === "foreign-disk" && budget.members() === null) return false;
      if (renamed !== null && budget.victimsOf(fault).length > 0) {
        // After a rename, the old name counts as a member without data until the cluster has removed it.
        if (!budget.isRestored(renamed) || budget.members()?.isChanging !== false) return false;
        renamed = null;
      }
      if (!crashes.take(fault)) return false;
      if (fault.kind === "new-name") renamed = fault.machine;
      return true;
    },
  };
}

/**
 * Extends the check that permits crashes for clusters with `discovery` on, where removing a machine destroys
 * its disk. Destroyed and crashed machines count against the same limit.
 */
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
      // No machine may be lost before the cluster has formed, because its first start waits for all machines.
      if (budget.members() === null) return false;
      const starting = membersAtFirst(plan).filter((id) => nodeOf(id)?.hasRecovered?.() === false);
      const together = new Set([...lacking(), ...starting, ...machines]);
      // A single change may remove more machines than the limit allows. Such a change was already validated
      // when the plan was loaded.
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
 * Prevents crashes from destroying acknowledged data on more than `forgettingMax` machines at a time. A
 * machine counts from its crash until it reports that it has recovered. If it reports that too early, the
 * next crash exposes the bug.
 */
function createCrashGate(
  { plan, nodeOf, nowMs }: BudgetedRun,
  world: BuiltWorld,
  budget: FaultBudget,
): Pick<FaultGate, "take"> {
  const { forgettingMax } = plan;
  const cluster = faultyClusterOf(plan);
  if (forgettingMax === undefined) {
    // Without `forgettingMax`, the plan's faults were already spaced far enough apart when it was generated.
    // So check only what was unknown then: machines that have since discarded their own data.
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
  /**
   * No other crash may begin before this time, because an active fault may crash machines at any moment until
   * then.
   */
  let reservedUntilMs = Number.NEGATIVE_INFINITY;

  const isDown = (machine: string): boolean => {
    const { isUp, incarnation } = world.machine(machine);
    return !isUp || lastFaults.get(machine)?.incarnation === incarnation;
  };

  /**
   * Whether a machine lacks its data. A machine in its first start counts too, because its peers cannot tell
   * it from one that lost its data.
   */
  function lacks(machine: string): boolean {
    const last = lastFaults.get(machine);
    if (isDown(machine)) return last?.forgets !== false;
    return last?.forgets !== false && nodeOf(machine)?.hasRecovered?.() !== true;
  }

  return {
    take(fault) {
      const kind = kindOfFault(fault);
      const machines = kind.outages(fault, cluster).map(({ machine }) => machine);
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
        // A machine that was still catching up after an earlier loss continues to lack data, even if this
        // crash keeps its disk.
        lastFaults.set(machine, { incarnation, forgets: forgotten.includes(machine) || lacks(machine) });
      }
      return true;
    },
  };
}
