/**
 * Monitors membership changes. It checks that drained nodes learn of their removal, and tells `members-agree`
 * which nodes may be on standby.
 */
import { isAtomicAcrossKeys } from "../adapter/atomic-policies.ts";
import type { Cache, CacheEvent, Configuration } from "../../../src/index.ts";
import { hasPart } from "../../../src/replication/membership/membership.ts";
import { changeOf } from "../../engine/contract/members.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { sharedInRun } from "../adapter/shared-in-run.ts";
import { reporterOf } from "./watching.ts";

const cachesOf = sharedInRun(() => new Map<string, Cache>());
/** The machines that have been down or have missed a ping. */
const absenteesOf = sharedInRun(() => new Set<string>());
/** The members that were replaced by a joining machine while they were unreachable. */
const replacedOf = sharedInRun(() => new Set<string>());

/** The membership monitor for one incarnation of a machine. Its findings violate `no-contradiction`. */
export interface ChangeWatch {
  readonly add: (cache: Cache) => void;
  readonly end: () => void;
  readonly note: (event: CacheEvent) => void;
  /**
   * Returns the machines that were replaced while unreachable, and need not rejoin the cluster. They may stay
   * on standby if adding a member would split the keys into several replica groups, so that transactions
   * would no longer be atomic.
   */
  readonly standbysBeside: (members: readonly string[]) => readonly string[];
  /**
   * Checks that machines removed from the cluster (`drained`) know that they can be stopped. Call this before
   * a membership change, and call the returned function as soon as the change is reported complete.
   */
  readonly expect: (drained: readonly string[]) => (made: Configuration) => void;
}

/**
 * @param isByOperators whether only operators change the membership, so machines never join or leave on their
 * own
 */
export function createChangeWatch(machine: MachineEnv, plan: Plan, isByOperators: boolean): ChangeWatch {
  const caches = cachesOf(plan, machine);
  const absentees = absenteesOf(plan, machine);
  const changes = (plan.changes ?? []).map(changeOf);
  const report = reporterOf(machine);
  const replaced = replacedOf(plan, machine);
  const isAtomicWith = (members: readonly string[]): boolean =>
    members.length <= plan.cluster.replication && isAtomicAcrossKeys(plan.policy);
  // Once any fault other than a crash has begun, assume that the machine may have been unreachable. A fault
  // can cut its links before it is seen to miss a ping.
  const mayHaveBeenAbsent = (id: string): boolean =>
    absentees.has(id) ||
    plan.faults.some(({ kind, startMs }) => kind !== "crash" && startMs * 1000 <= machine.trueUs());

  return {
    add: (cache) => void caches.set(machine.id, cache),
    end() {
      caches.delete(machine.id);
      absentees.add(machine.id);
    },
    note(event) {
      if (event.type === "cache.health_check.failure") absentees.add(event.nodeId);
      if (event.type !== "cache.membership.changed" || isByOperators) return;
      const { members, previous } = event;
      if (previous?.length !== members.length || !isAtomicWith(members)) return;
      for (const id of previous) if (!members.includes(id) && mayHaveBeenAbsent(id)) replaced.add(id);
    },
    standbysBeside: (members) => [...replaced].filter((id) => !members.includes(id) && isAtomicWith(members)),
    expect(drained) {
      const before = new Map(caches);
      return ({ epoch }) => {
        const behind = drained.filter((id) => {
          const cache = caches.get(id);
          // Skip a machine that has crashed since the change began, because it may have learned of its
          // removal before the crash. Also skip a machine that the plan adds again.
          if (cache === undefined || cache !== before.get(id)) return false;
          if (changes.some(({ add }) => add.includes(id))) return false;
          const known = cache.members();
          return known.epoch < epoch && hasPart(known, id);
        });
        if (behind.length === 0) return;
        report(`a change was reported as made, and ${behind.join(", ")} had not heard of it`);
      };
    },
  };
}
