/**
 * What full nodes excuse. An eviction explains misses of its key until the next write, and never an outdated hit. A node that is near
 * its limits may reject values. A limit that no node comes near excuses nothing.
 */
import { byKey } from "../../engine/check/by-key.ts";
import { effectEndUs } from "../../engine/check/operation-times.ts";
import { lastCalledOf, runningBest } from "../../engine/check/register/running-best.ts";
import type { Operation } from "../../engine/contract/history.ts";
import type { Invariant, RunRecord } from "../../engine/contract/invariant.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { subjectBaseName } from "../../engine/contract/subject-text.ts";
import { memoized } from "../../engine/kernel/collections.ts";
import { refuses } from "../adapter/cache-settings.ts";
import { storedKeyOf } from "../adapter/protocols.ts";
import { storeEventsOf } from "../specification/store-events.ts";

/** Leaves out the misses that an eviction can explain. */
export const judgingHits = (invariant: Invariant): Invariant => without(evictedMisses, invariant);

/** Leaves out the values that were rejected in time, if a node came near its limits. */
export const unlessRefused = (invariant: Invariant): Invariant =>
  without(
    (run) =>
      refuses(run.plan) && storeEventsOf(run).wasNearLimit ? run.history.filter(refusalsIn(run.plan)) : [],
    invariant,
  );

const evictedMissesOf = new WeakMap<RunRecord, readonly Operation[]>();

function evictedMisses(run: RunRecord): readonly Operation[] {
  if (!storeEventsOf(run).hasEvicted) return [];
  return memoized(evictedMissesOf, run, () => {
    const mayBeEvicted = createEvictionTest(run);
    return run.history.filter((each) => isMiss(each) && mayBeEvicted(each.key, each.callUs, each.returnUs));
  });
}

/** Returns a function that says whether a value which a key may hold in an interval was evicted by the end of that interval. */
function createEvictionTest(run: RunRecord): (key: string, fromUs: number, untilUs: number) => boolean {
  const { evictionAfter } = storeEventsOf(run);
  const keys = byKey(run.history);
  const indexes = new Map<string, ReturnType<typeof indexOf>>();
  function indexOf(key: string) {
    const writes = (keys.get(key) ?? []).filter(({ kind, result }) => kind !== "get" && result !== "fail");
    return {
      lastAcknowledged: lastCalledOf(writes.filter(({ result }) => result === "ok")),
      // Times are negated to find the first call among the writes that end after a moment.
      firstCalled: runningBest(
        writes,
        (write) => -effectEndUs(write),
        ({ callUs }) => -callUs,
      ),
    };
  }
  return (key, fromUs, untilUs) => {
    if (evictionAfter(key, 0) > untilUs) return false;
    const { lastAcknowledged, firstCalled } = memoized(indexes, key, () => indexOf(key));
    const oldest = firstCalled.upTo(-(lastAcknowledged.below(fromUs)?.callUs ?? 0));
    return evictionAfter(key, oldest?.callUs ?? 0) <= untilUs;
  };
}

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

/** For checks of stored data: leaves out the keys that a node has evicted. */
export function unlessEvicted(invariant: Invariant): Invariant {
  return {
    ...invariant,
    exemptOperations(run) {
      const { hasEvicted, evictionAfter } = storeEventsOf(run);
      return hasEvicted ? run.history.filter(({ key }) => evictionAfter(key, 0) < Infinity) : [];
    },
    check(run) {
      const { evictionAfter } = storeEventsOf(run);
      return invariant.check(run).filter(({ key }) => key === null || evictionAfter(key, 0) === Infinity);
    },
  };
}

/** Demands nothing if a node came near its limits. */
export function unlessFull(invariant: Invariant): Invariant {
  return without((run) => (storeEventsOf(run).wasNearLimit ? run.history : []), invariant);
}

function without(
  exemptOperations: (run: RunRecord) => readonly Operation[],
  invariant: Invariant,
): Invariant {
  return {
    ...invariant,
    exemptOperations,
    check(run) {
      const exempt = new Set(exemptOperations(run));
      return invariant.check(
        exempt.size === 0 ? run : { ...run, history: run.history.filter((each) => !exempt.has(each)) },
      );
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
