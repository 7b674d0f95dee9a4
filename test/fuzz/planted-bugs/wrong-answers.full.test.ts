import { ms } from "@phyxius/clock";
import { afterEach, expect, test, vi } from "vitest";
import {
  checkHalfClearing,
  checkListedTags,
  checkTagAfterRead,
} from "../../../sim/cache/fuzzers/loading/ended-generations.ts";
import {
  checkLongLoads,
  checkPauses,
  checkWaitingWrites,
} from "../../../sim/cache/fuzzers/ttl/exact-times.ts";
import {
  checkLateAnswers,
  checkSlowExport,
  checkTwinClearings,
} from "../../../sim/cache/fuzzers/loading/late-generations.ts";
import { checkFollowedRestart } from "../../../sim/cache/fuzzers/near/followed-restarts.ts";
import {
  checkDroppedCopies,
  checkMissedInvalidation,
  checkSplitReplicas,
} from "../../../sim/cache/fuzzers/near/backed-copies.ts";
import {
  checkAwaitedVote,
  checkRareWrite,
  checkSilentOfFive,
} from "../../../sim/cache/fuzzers/membership/empty-voters.ts";
import { checkForgottenKeys } from "../../../sim/cache/fuzzers/membership/forgotten-keys.ts";
import { checkBusyBarriers } from "../../../sim/cache/fuzzers/repair/barriers-under-load.ts";
import { checkRefusedRecords, checkSlowRounds } from "../../../sim/cache/fuzzers/repair/reclaimed-space.ts";
import {
  checkLoneMember,
  checkOvertakenChange,
  checkOvertakenRead,
} from "../../../sim/cache/fuzzers/membership/overtaken-members.ts";
import {
  checkCosts,
  checkHedgedReads,
  checkLastKeys,
} from "../../../sim/cache/fuzzers/replication/round-trips.ts";
import {
  checkLostConfirmation,
  checkRenewedMeanwhile,
} from "../../../sim/cache/fuzzers/replication/lost-replies.ts";
import { checkUnluckyJournal } from "../../../sim/cache/fuzzers/wal/file-faults.ts";
import { checkSharedTrips, checkTurns } from "../../../sim/cache/fuzzers/paxos/waiting-calls.ts";
import {
  checkDeletedLeftovers,
  checkReplacedTags,
  checkRetaggedCounts,
  checkTakenLeftovers,
} from "../../../sim/cache/fuzzers/loading/overtaken-tags.ts";
import { checkCutOffPages, checkMovedPages, checkTwinKeys } from "../../../sim/cache/fuzzers/api/listings.ts";
import { checkSteppedClocks } from "../../../sim/cache/fuzzers/ttl/stepped-clocks.ts";
import { checkFailingPrimaries } from "../../../sim/cache/fuzzers/primary/failing-primaries.ts";
import { checkFollowedOutages } from "../../../sim/cache/fuzzers/near/followed-outages.ts";
import { checkLineCosts, checkLoadLines } from "../../../sim/cache/fuzzers/loading/load-queues.ts";
import {
  checkBlindLoads,
  checkLoadEnds,
  checkOneCallForMany,
} from "../../../sim/cache/fuzzers/loading/load-faults.ts";
import { checkRetryWaits } from "../../../sim/cache/fuzzers/api/retry-backoff.ts";
import { checkKeptPromises } from "../../../sim/cache/fuzzers/paxos/durable-promises.ts";
import { checkForgottenChange } from "../../../sim/cache/fuzzers/paxos/forgotten-changes.ts";
import { checkUnreadableValue } from "../../../sim/cache/fuzzers/api/unreadable-values.ts";
import { checkLateHits, checkUsualDeadlines } from "../../../sim/cache/fuzzers/api/slow-replies.ts";
import { checkGoneReplicas } from "../../../sim/cache/fuzzers/loading/down-replicas.ts";
import { checkDriftingEnds } from "../../../sim/cache/fuzzers/ttl/clock-drift.ts";
import { checkMissedWrites } from "../../../sim/cache/fuzzers/replication/missed-writes.ts";
import { checkSilentMembers } from "../../../sim/cache/fuzzers/membership/silent-members.ts";
import { checkIdleNodes } from "../../../sim/cache/fuzzers/repair/idle-timers.ts";
import { checkMovingKeys } from "../../../sim/cache/fuzzers/membership/moving-keys.ts";
import { checkSilentReplicas } from "../../../sim/cache/fuzzers/api/silent-replicas.ts";
import { checkRivalLoads } from "../../../sim/cache/fuzzers/loading/concurrent-loads.ts";
import { checkLeftReaders } from "../../../sim/cache/fuzzers/membership/removed-readers.ts";
import { checkFarClocks } from "../../../sim/cache/fuzzers/ttl/clock-offsets.ts";
import { checkManyKeys } from "../../../sim/cache/fuzzers/api/many-keys.ts";
import { checkMixedEnds } from "../../../sim/cache/fuzzers/ttl/mixed-expiries.ts";
import { checkFollowedRivals } from "../../../sim/cache/fuzzers/near/followed-races.ts";
import { checkLostConductor } from "../../../sim/cache/fuzzers/membership/coordinator-failure.ts";
import { checkReturningReplicas } from "../../../sim/cache/fuzzers/membership/returning-replicas.ts";
import { checkSleptCopies } from "../../../sim/cache/fuzzers/near/suspend.ts";
import { checkRivalClears } from "../../../sim/cache/fuzzers/loading/concurrent-clears.ts";
import { checkLongKeys } from "../../../sim/cache/fuzzers/api/long-keys.ts";
import { checkUnknownTags } from "../../../sim/cache/fuzzers/loading/unknown-tags.ts";
import { checkCountedRepairs } from "../../../sim/cache/fuzzers/repair/in-flight-repairs.ts";
import type { Policy } from "../../../src/policies/policy.ts";
import { checkUnheardDecision } from "../../../sim/cache/fuzzers/membership/unheard-decisions.ts";
import { checkWaysOfValues } from "../../../sim/cache/fuzzers/api/value-types.ts";
import {
  checkCutOffWriters,
  checkWritesBeyondRoom,
} from "../../../sim/cache/fuzzers/api/concurrent-writes.ts";
import {
  checkFollowedForgetting,
  checkForgottenBesideSilent,
} from "../../../sim/cache/fuzzers/repair/tombstone-grace.ts";
import { checkPageSizes } from "../../../sim/cache/fuzzers/api/page-sizes.ts";
import { checkKeptVotes } from "../../../sim/cache/fuzzers/paxos/durable-votes.ts";
import { checkLateGiver } from "../../../sim/cache/fuzzers/membership/mutual-catch-up.ts";
import type { Cache } from "../../../src/index.ts";
import * as product from "../../../src/index.ts";
import type { Fuzzer } from "../../../sim/cache/fuzzers/harness/fuzzer.ts";
import { firstProblem } from "../runner/first-problem.ts";

/** What a cache has in the place of its own methods. */
type Lie = (cache: Cache) => Partial<Cache>;

const DRAWS = 12;
const { openCache } = product;

function lieWith(lie: Lie): void {
  vi.spyOn(product, "openCache").mockImplementation(async (setup) => {
    const cache = await openCache(setup);
    return { ...cache, ...lie(cache) };
  });
}

afterEach(() => void vi.restoreAllMocks());

const findsAlways =
  (value: unknown): Lie =>
  () => ({ get: async <T>() => value as T });
const readsTwice: Lie = (cache) => ({ get: (key) => cache.get(key).then(() => cache.get(key)) });
const listsNothing: Lie = () => ({ listKeys: async () => ({ keys: [], next: null }) });
const waitsForNobody: Lie = (cache) => ({
  getOrLoad: (key, loader, options) => cache.getOrLoad(key, loader, { ...options, waitForOthersMs: 0 }),
});
const keepsDeleted: Lie = () => ({ delete: async () => {} });

const LIES: readonly (readonly [check: Fuzzer, lie: Lie, problem: string])[] = [
  [checkFollowedRestart, () => ({ followChanges: async () => () => {} }), "a follower heard nothing"],
  [
    checkLateAnswers,
    (cache) => ({ namespace: (name) => ({ ...cache.namespace(name), get: async <T>() => "old" as T }) }),
    "later read old",
  ],
  [
    checkSlowExport,
    (cache) => ({ remainingMs: async (key) => ((await cache.remainingMs(key)) ?? 0) + 1 }),
    "after an export and an import",
  ],
  [
    checkWaitingWrites,
    (cache) => ({ set: (key, value, ttlMs = 0, options) => cache.set(key, value, 2 * ttlMs, options) }),
    "ms left",
  ],
  [
    checkLongLoads,
    (cache) => ({
      async getOrLoad(key, loader, options) {
        const value = await cache.getOrLoad(key, loader, options);
        await cache.set(key, value ?? null);
        return value;
      },
    }),
    "a loader gave",
  ],
  [
    checkPauses,
    (cache) => ({
      lookupOrLoad: (key, loader, options) => cache.lookupOrLoad(key, loader, { ...options, pauseMs: 0 }),
    }),
    "pause",
  ],
  [checkTagAfterRead, () => ({ deleteTag: async () => {} }), "the next load gave"],
  [
    checkHalfClearing,
    (cache) => ({ namespace: (name) => ({ ...cache.namespace(name), get: async <T>() => "old" as T }) }),
    "it read old",
  ],
  [checkListedTags, listsNothing, "listed or counted"],
  [checkDroppedCopies, () => ({ peek: () => undefined }), "was wrong about"],
  [checkSplitReplicas, () => ({ peek: () => undefined }), "kept no near copy"],
  [checkAwaitedVote, () => ({ get: () => new Promise(() => {}) }), "did not answer the call"],
  [checkRareWrite, findsAlways("old"), "a restart undid a write"],
  [
    checkSilentOfFive,
    (cache) => ({
      getStateSnapshot() {
        const state = cache.getStateSnapshot();
        return { ...state, catchUp: { ...state.catchUp, isDone: true } };
      },
    }),
    "did not wait for them",
  ],
  [checkForgottenKeys, findsAlways(1), "too few remembered it"],
  [checkBusyBarriers, keepsDeleted, "took room"],
  [checkRefusedRecords, keepsDeleted, "took room"],
  [checkSlowRounds, keepsDeleted, "took room"],
  [checkOvertakenRead, findsAlways("new"), "a read returned what only"],
  [
    checkOvertakenChange,
    (cache) => ({
      changeMembers: (change) =>
        cache.changeMembers(change).then((members) => (change.drain ? members : new Promise(() => {}))),
    }),
    "waited for those",
  ],
  [checkCosts, readsTwice, "round trips"],
  [checkHedgedReads, readsTwice, "asked after"],
  [
    checkLastKeys,
    (cache) => ({ set: (key, value) => cache.get(key).then(() => cache.set(key, value)) }),
    "round trips",
  ],
  [
    checkSharedTrips,
    (cache) => ({ delete: async (key) => void (await cache.increment(key)) }),
    "round trips",
  ],
  [checkTurns, (cache) => ({ set: (key) => cache.set(key, 1000) }), "ended with null"],
  [checkLostConfirmation, findsAlways(200), "and left 200"],
  [checkRenewedMeanwhile, findsAlways(undefined), "always had a value"],
  [checkUnluckyJournal, () => ({ set: async () => {} }), "lost its confirmed value"],
  [checkReplacedTags, findsAlways(undefined), "a read gave"],
  [checkRetaggedCounts, findsAlways(undefined), "counted from nothing"],
  [checkTakenLeftovers, findsAlways(undefined), "two nodes expected no value"],
  [
    checkDeletedLeftovers,
    () => ({ compareAndSet: async () => ({ isSet: false, version: null, value: undefined }) }),
    "did not write",
  ],
  [checkTwinKeys, listsNothing, "no page had it"],
  [checkMovedPages, listsNothing, "no page had it"],
  [checkCutOffPages, listsNothing, "no page had it"],
  [checkSteppedClocks, () => ({ remainingMs: async () => 1 }), "steps back of the wall clock"],
  [checkFailingPrimaries, () => ({ set: async () => {} }), "after a takeover a read gave"],
  [checkFollowedOutages, () => ({ followChanges: async () => () => {} }), "did not hear that every key"],
  [checkLoadLines, waitsForNobody, "nodes waited for each other's loads"],
  [checkLineCosts, waitsForNobody, "refreshed a stale"],
  [checkLoadEnds, findsAlways("old"), "a read found old"],
  [checkBlindLoads, findsAlways("old"), "stored what it loaded"],
  [checkOneCallForMany, () => ({ setMany: async () => new Map() }), "the cache lacked"],
  [
    checkRetryWaits,
    (cache) => ({ set: (key, value, ttlMs) => cache.set(key, value, ttlMs, { deadlineMs: 100 }) }),
    "repeated a request after waits",
  ],
  [checkKeptPromises, () => ({ increment: async () => 1 }), "and they got 1 and 1"],
  [checkForgottenChange, () => ({ increment: async () => 101 }), "a node built on the value"],
  [checkUnreadableValue, findsAlways(undefined), "get of an unreadable value ended with null"],
  [checkTwinClearings, findsAlways(1), "an import brought a value"],
  [checkLoneMember, findsAlways(undefined), "before that was complete"],
  [
    checkLateHits,
    (cache) => ({ remainingMs: async (key) => ((await cache.remainingMs(key)) ?? 0) + 50 }),
    "and remainingMs said",
  ],
  [
    checkLateHits,
    (cache) => ({
      get: (key) =>
        cache
          .get("other")
          .then(() => cache.get(key))
          .then(() => 1 as never),
    }),
    "after its end",
  ],
  [
    checkUsualDeadlines,
    (cache) => ({ deleteTag: (tag) => cache.deleteTag(tag, { deadlineMs: 100 }) }),
    "and took 100 ms",
  ],
  [
    checkGoneReplicas,
    (cache) => ({
      lookupOrLoad: (key, loader, options) =>
        cache
          .get(key, { deadlineMs: 100 })
          .catch(() => {})
          .then(() => cache.lookupOrLoad(key, loader, options)),
    }),
    "and a load took",
  ],
  [checkDriftingEnds, () => ({ remainingMs: async () => 500_000 }), "on a clock that may be slow"],
  [checkMissedWrites, findsAlways("old"), 'a read found "old"'],
  [checkSilentMembers, findsAlways(undefined), "a new node did not find a value"],
  [checkMovingKeys, findsAlways(1), "members changed"],
  [checkSilentReplicas, () => ({ lookup: async () => ({ status: "miss" }) }), 'and a lookup with "miss"'],
  [checkRivalLoads, () => ({ get: async <T>() => "from a" as T }), "and then it was from a"],
  [checkLeftReaders, () => ({ get: async () => undefined }), "a change of members lost a value"],
  [checkFarClocks, () => ({ remainingMs: async () => 1 }), "a new value had 1 ms left"],
  [checkManyKeys, () => ({ countKeys: async () => 63 }), "the node counted 63"],
  [checkMixedEnds, () => ({ get: async <T>() => 1 as T }), "lived longer"],
  [checkFollowedRivals, () => ({ followChanges: async () => () => {} }), "a follower did not hear"],
  [checkLostConductor, findsAlways(undefined), "lost a value"],
  [checkReturningReplicas, findsAlways("old"), "came back"],
  [checkSleptCopies, findsAlways(1), "was served after it"],
  [
    checkRivalClears,
    (cache) => ({ namespace: (name) => ({ ...cache.namespace(name), set: async () => {} }) }),
    "the other read",
  ],
  [checkLongKeys, () => ({ followChanges: async () => () => {} }), "a follower did not hear"],
  [checkUnknownTags, () => ({ get: async () => "old" as never }), "outlived the deletion"],
  [
    checkUnheardDecision,
    (cache) => ({ members: () => ({ ...cache.members(), members: [] }) }),
    "had voted to add",
  ],
  [
    checkWaysOfValues,
    (cache) => ({ get: async (key) => (await cache.get<never>(key)) || undefined }),
    "get found nothing",
  ],
  [
    checkCutOffWriters,
    (cache) => ({
      set: (key, value) => (
        void cache.set(key, value).catch(() => {}),
        Promise.reject(new product.UnavailableError("not written"))
      ),
    }),
    "and its value was read",
  ],
  [checkWritesBeyondRoom, () => ({ set: async () => {} }), "and then had no value"],
  [
    checkForgottenBesideSilent,
    (cache) => ({ delete: (key) => cache.set(key, 1, 60_000) }),
    "which it does not own",
  ],
  [
    checkFollowedForgetting,
    (cache) => {
      let notify: ((change: null) => void) | undefined;
      return {
        followChanges: (listener) => cache.followChanges((notify = listener)),
        getStateSnapshot() {
          notify?.(null);
          return cache.getStateSnapshot();
        },
      };
    },
    "and a follower heard null",
  ],
  [checkPageSizes, (cache) => ({ listKeys: () => cache.listKeys() }), "gave a page of 40 keys"],
  [
    checkKeptVotes,
    (cache) => ({ get: (key) => cache.set(key, "last").then(() => cache.get(key)) }),
    "wrote a decided value again",
  ],
  [
    checkMissedInvalidation,
    (cache) => ({
      peek: <T>(key: string) =>
        ({ ...cache.peek(key), value: "old", staleMsMax: 1 }) as ReturnType<typeof cache.peek<T>>,
    }),
    "served a replaced value",
  ],
  [
    checkLateGiver,
    (cache) => ({
      getStateSnapshot() {
        const state = cache.getStateSnapshot();
        return { ...state, catchUp: { ...state.catchUp, isDone: false } };
      },
    }),
    "did not catch up",
  ],
];

test("checkIdleNodes notices a cache that waits in the foreground", async () => {
  vi.spyOn(product, "openCache").mockImplementation((setup) => {
    void setup?.clock?.sleep(ms(10_000));
    return openCache(setup);
  });
  expect(await firstProblem(checkIdleNodes, DRAWS)).toContain("a timer kept the process alive");
});

test("checkCountedRepairs notices a cache that reports nothing under way", async () => {
  vi.spyOn(product, "openCache").mockImplementation((setup) => {
    const usual = setup?.policy as Policy;
    const create: Policy["create"] = (kit) =>
      usual.create({ ...kit, underWay: { ...kit.underWay, oldestMs: () => Infinity } });
    return openCache({ ...setup, policy: { ...usual, create } });
  });
  expect(await firstProblem(checkCountedRepairs, DRAWS)).toContain("told of nothing under way");
});

for (const [check, lie, problem] of LIES) {
  test(`${check.name} notices a cache that lies`, async () => {
    lieWith(lie);
    expect(await firstProblem(check, DRAWS)).toContain(problem);
  });
}
