/**
 * What is left of an invariant where nodes are full. If they evict values, a value may be missing at any time, on one replica earlier
 * than on another. What is found is still never older than the last acknowledged write. If they refuse new keys, writes of values
 * may fail. Reads fail only where the room has run out for the rest of a half-made write.
 */
import type { Operation } from "../../engine/contract/history.ts";
import type { Invariant, RunRecord } from "../../engine/contract/invariant.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { subjectBaseName } from "../../engine/contract/subject-text.ts";
import { evicts, refuses } from "../adapter/cache-settings.ts";
import { storedKeyOf } from "../adapter/protocols.ts";

/** Leaves out the reads that found nothing, where nodes evict. */
export const judgingHits = (invariant: Invariant): Invariant => without(() => isMiss, evicts, invariant);

/** Leaves out the values that were refused in time, where nodes refuse new keys. */
export const unlessRefused = (invariant: Invariant): Invariant => without(refusalsIn, refuses, invariant);

/**
 * Leaves out the reads that failed in time because of a write that nobody acknowledged, where a replica of the key has no room left when
 * the run ends. A read must first complete the write that it finds, and that replica does not take it.
 */
export function unlessOutOfRoom(invariant: Invariant): Invariant {
  return {
    ...invariant,
    check(run) {
      const full = run.machines.filter(({ isFull }) => isFull === true).map(({ machine }) => machine);
      if (full.length === 0) return invariant.check(run);
      const halfMade = new Set(run.history.filter(isHalfMade).map(({ key }) => key));
      // A key in a namespace also needs the replicas of its generation.
      const lacksRoom = (key: string): boolean =>
        storedKeyOf(run.plan, key) !== key || (run.owners(key) ?? []).some((owner) => full.includes(owner));
      const isStuck = ({ kind, key, result, returnUs, deadlineUs }: Operation): boolean =>
        kind === "get" && result === "fail" && returnUs <= deadlineUs && halfMade.has(key) && lacksRoom(key);
      return invariant.check({ ...run, history: run.history.filter((operation) => !isStuck(operation)) });
    },
  };
}

const isHalfMade = ({ kind, result }: Operation): boolean =>
  result === "indeterminate" && kind !== "get" && kind !== "call";

/** Demands nothing where nodes evict. */
export function unlessEvicted(invariant: Invariant): Invariant {
  return waivedIf(({ plan }) => evicts(plan), invariant);
}

/** Demands nothing where nodes are full. */
export function unlessFull(invariant: Invariant): Invariant {
  return waivedIf(({ plan }) => evicts(plan) || refuses(plan), invariant);
}

function waivedIf(isRunWaived: (run: RunRecord) => boolean, invariant: Invariant): Invariant {
  return {
    ...invariant,
    exemptOperations: (run) => (isRunWaived(run) ? run.history : []),
    check: (run) => (isRunWaived(run) ? [] : invariant.check(run)),
  };
}

/** Leaves out some operations of the plans that it concerns. */
function without(
  leftOutOf: (plan: Plan) => (operation: Operation) => boolean,
  concerns: (plan: Plan) => boolean,
  invariant: Invariant,
): Invariant {
  return {
    ...invariant,
    exemptOperations: ({ plan, history }) => (concerns(plan) ? history.filter(leftOutOf(plan)) : []),
    check(run) {
      if (!concerns(run.plan)) return invariant.check(run);
      const isLeftOut = leftOutOf(run.plan);
      return invariant.check({ ...run, history: run.history.filter((operation) => !isLeftOut(operation)) });
    },
  };
}

/** Under `quorum`, nobody may know whether a value was stored while some replicas are full and others are not. */
function refusalsIn({ policy }: Plan): (operation: Operation) => boolean {
  const errors = subjectBaseName(policy) === "quorum" ? ["store-full", "indeterminate"] : ["store-full"];
  return ({ kind, error, deadlineUs, returnUs }) =>
    (kind === "set" || kind === "compareAndSet") &&
    error !== null &&
    errors.includes(error) &&
    returnUs <= deadlineUs;
}

function isMiss({ kind, value, effect, found = null }: Operation): boolean {
  return kind === "get" ? value === null : effect === "found" && found === null;
}
