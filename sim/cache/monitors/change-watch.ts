/** Follows membership changes: drained nodes must know of theirs, and `members-agree` needs to know which nodes may stand by. */
import { isAtomicAcrossKeys } from "../adapter/atomic-policies.ts";
import type { Cache, CacheEvent, Configuration } from "../../../src/index.ts";
import { hasPart } from "../../../src/replication/membership/membership.ts";
import { changeOf } from "../../engine/contract/members.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { sharedInRun } from "../adapter/shared-in-run.ts";
import { reporterOf } from "./watching.ts";

/** The caches of all machines that are up. */
const cachesOf = sharedInRun(() => new Map<string, Cache>());
/** The machines that have been down, or have missed a ping. */
const absenteesOf = sharedInRun(() => new Set<string>());
/** The members that a joining machine has replaced while they were absent. */
const replacedOf = sharedInRun(() => new Set<string>());

/** Of one incarnation of a machine. If something is wrong, the run breaks `no-contradiction`. */
export interface ChangeWatch {
  /** The machine has this cache from now on. */
  readonly add: (cache: Cache) => void;
  /** The machine is down. */
  readonly end: () => void;
  /** Notified of each event of the cache. */
  readonly note: (event: CacheEvent) => void;
  /** The replaced machines that may stand by beside these members, because one more member would split transactions. */
  readonly standbysBeside: (members: readonly string[]) => readonly string[];
  /**
   * Drained machines must know that they may be stopped. To be called before a change, and what it returns as soon as the
   * change is reported as made.
   */
  readonly expect: (drained: readonly string[]) => (made: Configuration) => void;
}

/** @param isByOperators whether machines never join or leave by themselves */
export function createChangeWatch(machine: MachineEnv, plan: Plan, isByOperators: boolean): ChangeWatch {
  const caches = cachesOf(plan, machine);
  const absentees = absenteesOf(plan, machine);
  const changes = (plan.changes ?? []).map(changeOf);
  const report = reporterOf(machine);
  const replaced = replacedOf(plan, machine);
  const isAtomicWith = (members: readonly string[]): boolean =>
    members.length <= plan.cluster.replication && isAtomicAcrossKeys(plan.policy);
  // A fault can break the links of a machine before it misses a ping.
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
          // Whoever was down meanwhile may have known, and who comes back may have a part again.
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
