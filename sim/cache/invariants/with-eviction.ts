/**
 * Relaxes invariants for runs in which nodes fill up. An eviction excuses misses of its key until the next
 * write, but never a stale hit. A node near its limits may reject writes. A limit that no node comes near
 * excuses nothing.
 */
import { byKey } from "../../engine/check/by-key.ts";
import { effectEndUs } from "../../engine/check/operation-times.ts";
import { lastCalledOf, runningBest } from "../../engine/check/register/running-best.ts";
import type { Operation } from "../../engine/contract/history.ts";
import type { Invariant, RunRecord } from "../../engine/contract/invariant.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { subjectBaseName } from "../../engine/contract/subject-text.ts";
import { memoized } from "../../engine/kernel/collections.ts";
import { evicts, refuses } from "../adapter/cache-settings.ts";
import { storedKeyOf } from "../adapter/protocols.ts";
import { storeEventsOf } from "../specification/store-events.ts";

/** Wraps an invariant so that it ignores misses that an eviction can explain. */
export const judgingHits = (invariant: Invariant): Invariant => without(evictedMisses, invariant);

/**
 * Wraps an invariant so that it ignores writes rejected before their deadline, if a node came near its
 * limits.
 */
export const unlessRefused = (invariant: Invariant): Invariant =>
  without(
    (run) => (refuses(run.plan) && wasNearLimit(run) ? run.history.filter(refusalsIn(run.plan)) : []),
    invariant,
  );

/**
 * The fraction of the record limit that clients' keys must reach for a "nearly full" report to be plausible.
 * Nodes report at half of the limit, but their internal records count too, so this fraction is lower.
 */
const CLIENT_SHARE_MIN = 1 / 4;

/**
 * Whether a node has reported that its store is nearly full, and the report is plausible given the plan's
 * limits and the number of keys that clients used.
 */
function wasNearLimit(run: RunRecord): boolean {
  if (!storeEventsOf(run).wasNearLimit) return false;
  const { plan, history } = run;
  const { recordsMax, bytesMax, keysAtStart } = plan.thresholds ?? {};
  if (bytesMax !== undefined || evicts(plan)) return true;
  if (recordsMax === undefined) return false;
  const hasUnlistedKeys =
    (keysAtStart ?? plan.protocol ?? plan.application) !== undefined ||
    history.some(({ kind }) => kind === "call");
  return hasUnlistedKeys || byKey(history).size >= CLIENT_SHARE_MIN * recordsMax;
}

const evictedMissesOf = new WeakMap<RunRecord, readonly Operation[]>();

function evictedMisses(run: RunRecord): readonly Operation[] {
  if (!storeEventsOf(run).hasEvicted) return [];
  return memoized(evictedMissesOf, run, () => {
    const mayBeEvicted = createEvictionTest(run);
    return run.history.filter((each) => isMiss(each) && mayBeEvicted(each.key, each.callUs, each.returnUs));
  });
}

/**
 * Returns a function that tests whether any value that a key could hold during an interval was evicted before
 * the interval ended.
 */
function createEvictionTest(run: RunRecord): (key: string, fromUs: number, untilUs: number) => boolean {
  const { evictionAfter } = storeEventsOf(run);
  const keys = byKey(run.history);
  const indexes = new Map<string, ReturnType<typeof indexOf>>();
  function indexOf(key: string) {
    const writes = (keys.get(key) ?? []).filter(({ kind, result }) => kind !== "get" && result !== "fail");
    return {
      lastAcknowledged: lastCalledOf(writes.filter(({ result }) => result === "ok")),
      // `runningBest` finds a maximum, so negate the times to get the earliest call among the writes that end
      // after a given time.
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
 * Wraps an invariant so that it ignores reads that failed before their deadline because of an unacknowledged
 * write, if a replica of the key is full at the end of the run. A read must first complete the write that it
 * finds, and the full replica rejects it.
 */
export function unlessReplicaFull(invariant: Invariant): Invariant {
  return {
    ...invariant,
    check(run) {
      const full = run.machines.filter(({ isFull }) => isFull === true).map(({ machine }) => machine);
      if (full.length === 0) return invariant.check(run);
      const halfMade = new Set(run.history.filter(isHalfMade).map(({ key }) => key));
      // Reading a namespaced key also needs the replicas that record whether the namespace was cleared.
      const lacksCapacity = (key: string): boolean =>
        storedKeyOf(run.plan, key) !== key || (run.owners(key) ?? []).some((owner) => full.includes(owner));
      const isStuck = ({ kind, key, result, returnUs, deadlineUs }: Operation): boolean =>
        kind === "get" &&
        result === "fail" &&
        returnUs <= deadlineUs &&
        halfMade.has(key) &&
        lacksCapacity(key);
      return invariant.check({ ...run, history: run.history.filter((operation) => !isStuck(operation)) });
    },
  };
}

const isHalfMade = ({ kind, result }: Operation): boolean =>
  result === "indeterminate" && kind !== "get" && kind !== "call";

/** Wraps an invariant on stored data so that it ignores keys that a node has evicted. */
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

/** Wraps an invariant so that it checks nothing if a node came near its limits. */
export function unlessFull(invariant: Invariant): Invariant {
  return without((run) => (wasNearLimit(run) ? run.history : []), invariant);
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

/**
 * Returns a test for writes rejected by full replicas. Under `quorum`, such a write may be indeterminate if
 * only some are full.
 */
function refusalsIn({ policy }: Plan): (operation: Operation) => boolean {
  const errors = subjectBaseName(policy) === "quorum" ? ["store-full", "indeterminate"] : ["store-full"];
  return ({ kind, error, deadlineUs, returnUs }) =>
    (kind === "set" || kind === "compareAndSet") &&
    error !== null &&
    errors.includes(error) &&
    returnUs <= deadlineUs;
}

export function isMiss({ kind, value, effect, found = null }: Operation): boolean {
  return kind === "get" ? value === null : effect === "found" && found === null;
}
