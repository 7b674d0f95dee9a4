/**
 * Tracks a run's fault budget: which members lack data that they have acknowledged. A machine counts from the
 * loss of its data until it has caught up, or until the cluster has completed a membership change without it.
 *
 * The fault gate consults the budget before a planned fault begins. Ungated faults, such as those of a
 * script, are counted as they happen, and the time at which they first exceed the budget is recorded.
 */
import { hasOutsiders, type KnownMembers, latestMembers, movesMachines } from "../contract/members.ts";
import { faultyClusterOf, type Plan } from "../contract/plan.ts";
import type { SubjectGuarantees } from "../contract/system.ts";
import type { SystemNode } from "../contract/system-node.ts";
import { minorityOf } from "../plan/scenario/scenario.ts";
import { type Fault, kindOfFault } from "../world/faults/index.ts";

export interface BudgetedRun {
  readonly plan: Plan;
  readonly guarantees?: SubjectGuarantees | undefined;
  /** Returns a machine's node, or undefined while the machine is down. */
  readonly nodeOf: (
    machine: string,
  ) => Pick<SystemNode, "members" | "hasRecovered" | "isStartingOver"> | undefined;
  readonly nowMs: () => number;
}

/** How long a machine may need to catch up while no fault is active. */
const CATCH_UP_MS_MAX = 60_000;

export class FaultBudget {
  /** Whether a machine that crashes and keeps its disk also keeps its data. */
  readonly isDurable: boolean;
  private readonly run: BudgetedRun;
  /**
   * The machines that have lost their data, each with the time until which its fault may destroy the data
   * again.
   */
  private readonly chargedUntilMs = new Map<string, number>();
  /**
   * The membership at the last crash, kept because all nodes that knew the latest membership may have crashed
   * since.
   */
  private membersAtLastCrash: KnownMembers | undefined;
  private faults: (() => readonly Fault[]) | undefined;
  private exceededAtMs: number | undefined;

  constructor(run: BudgetedRun) {
    this.run = run;
    this.isDurable =
      run.plan.cluster.durability === "journal" && run.guarantees?.durability?.includes("journal") !== false;
  }

  /** The latest membership that any node knows, or null if none reports one. */
  members(): KnownMembers | null {
    const { plan, nodeOf } = this.run;
    const views = plan.cluster.machines.map((id) => ({ members: nodeOf(id)?.members?.() ?? undefined }));
    return latestMembers([...views, { members: this.membersAtLastCrash }]);
  }

  victimsOf(fault: Fault): readonly string[] {
    return kindOfFault(fault).forgets(fault, faultyClusterOf(this.run.plan));
  }

  /** Counts the machines as lacking their data, at least until `untilMs`. */
  charge(machines: readonly string[], untilMs = -Infinity): void {
    for (const id of machines)
      this.chargedUntilMs.set(id, Math.max(untilMs, this.chargedUntilMs.get(id) ?? -Infinity));
  }

  /**
   * The machines that have discarded their own data to rejoin empty, because the other members had concluded
   * that they were permanently dead.
   */
  startingOver(): string[] {
    const { plan, nodeOf } = this.run;
    return plan.cluster.machines.filter((id) => nodeOf(id)?.isStartingOver?.() === true);
  }

  /** Whether a machine has caught up, or is no longer a member. */
  isRestored(id: string): boolean {
    return this.run.nodeOf(id)?.hasRecovered?.() === true || this.isOutside(id);
  }

  /** The machines whose data the cluster lacks now. */
  lacking(): string[] {
    for (const [id, untilMs] of this.chargedUntilMs)
      if (this.run.nowMs() > untilMs && this.isRestored(id)) this.chargedUntilMs.delete(id);
    return [...new Set([...this.chargedUntilMs.keys(), ...this.startingOver()])];
  }

  /**
   * From now on, decides when the budget is exceeded by counting the crashes that really happen, instead of
   * using the plan's estimate.
   */
  countCrashes(faults: () => readonly Fault[]): void {
    this.faults = faults;
  }

  /** Called when a machine crashes, while `nodeOf` still returns its node. */
  crashed(machine: string): void {
    if (this.faults === undefined || this.exceededAtMs !== undefined) return;
    const nowMs = this.run.nowMs();
    this.membersAtLastCrash = this.members() ?? undefined;
    // Find out which machines still lack data before counting this crash. Once this machine is down, it can
    // no longer report that it had caught up.
    const others = this.lacking().filter((id) => id !== machine && !this.isOutside(id));
    const destroysData = (fault: Fault): boolean =>
      fault.startMs <= nowMs && nowMs <= fault.endMs && this.victimsOf(fault).includes(machine);
    if (this.isOutside(machine) || (this.isDurable && !this.faults().some(destroysData))) return;
    this.charge([machine]);
    // Some checks are skipped once the fault budget is exceeded. So after a period without faults, stop
    // counting running machines that have never reported their recovery.
    const isCalm = hasBeenCalm(this.faults(), nowMs);
    const counted = others.filter((id) => !isCalm || this.run.nodeOf(id) === undefined);
    if (counted.length >= minorityOf(this.run.plan.cluster.replication)) this.exceededAtMs = nowMs;
  }

  /**
   * Returns the plan with `overBudget` corrected to the time at which the run's actual crashes exceeded the
   * fault budget, if they did.
   */
  settled(plan: Plan): Plan {
    if (this.faults === undefined) return plan;
    const { overBudget: { clocksFromMs } = {}, ...others } = plan;
    const overBudget = {
      ...(this.exceededAtMs !== undefined && { forgettingFromMs: this.exceededAtMs }),
      ...(clocksFromMs !== undefined && { clocksFromMs }),
    };
    return Object.keys(overBudget).length === 0 ? others : { ...others, overBudget };
  }

  private isOutside(id: string): boolean {
    const latest = this.members();
    return latest !== null && !latest.isChanging && !latest.members.includes(id);
  }
}

/**
 * Whether the plan's `overBudget` time may be too early, because it counts machines that are no longer
 * members when they crash. Only the run shows when a membership change is complete. If the nodes discover
 * each other, the plan's estimate is kept, because the simulated operator then also destroys machines, which
 * no fault records.
 */
export function mayOverestimateLoss(plan: Plan): boolean {
  const isUsualBudget = plan.forgettingMax === undefined;
  return (
    plan.overBudget?.forgettingFromMs !== undefined &&
    hasOutsiders(plan) &&
    isUsualBudget &&
    !movesMachines(plan)
  );
}

/** Whether the earlier faults have been over for so long that all machines must have caught up. */
function hasBeenCalm(faults: readonly Fault[], nowMs: number): boolean {
  const earlier = faults.filter(({ startMs, endMs }) => startMs < nowMs || endMs <= nowMs);
  return earlier.length > 0 && earlier.every(({ endMs }) => endMs + CATCH_UP_MS_MAX < nowMs);
}
