import { expect, test } from "vitest";
import {
  gaugesOf,
  hasTakenOverIn,
  isFull,
  leftoversOf,
  talliesOf,
  usageOf,
} from "../../../sim/cache/adapter/cache-accounts.ts";
import { createHoldings } from "../../../sim/cache/monitors/holdings.ts";
import type { Operation } from "../../../sim/engine/contract/history.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import type { MachineTimers } from "../../../sim/engine/world/clocks/machine-clock.ts";
import type { Cache } from "../../../src/index.ts";
import { cachePlan } from "../../support/cache-plan.ts";

function cacheWith(given: object, usage: object[] = []): Cache {
  const stats = { latencies: {}, failuresByKind: {}, rejectedFrames: {}, ...given };
  return { getUsage: () => usage, getStats: () => stats } as unknown as Cache;
}

const cacheThatLost = (writesLost: number): Cache =>
  cacheWith({ failover: { takeovers: 1, deposed: 1, writesLost } });

test("the simulator flags a node that reports more lost writes than its clients made", () => {
  const set = { id: "c1#1", client: "c1", atMs: 100, f: "set", key: "k", input: { value: "v" } };
  const plan = cachePlan({ operations: [set] });
  const isWithin = (writesLost: number): boolean =>
    gaugesOf(cacheThatLost(writesLost), plan).every(({ level, max }) => level <= max);
  expect(isWithin(1)).toBe(true);
  // The counter of a write holds the epoch of its primary in the upper half.
  expect(isWithin(2 ** 32)).toBe(false);
});

test("the record count check allows 1.5 times the record limit, and three times that after a restart", () => {
  const holding = (level: number): Cache => cacheWith({}, [{ what: "records", level, max: 4 }]);
  const plan = cachePlan({ thresholds: { recordsMax: 4 } });
  const isWithin = (records: number, hasStartedAgain: boolean): boolean =>
    gaugesOf(holding(records), plan, hasStartedAgain).every(({ level, max }) => level <= max);
  expect([isWithin(6, false), isWithin(7, false)]).toEqual([true, false]);
  expect([isWithin(18, true), isWithin(19, true)]).toEqual([true, false]);
});

test("the simulator flags a reported latency that is longer than the whole run, and collects the latency counts", () => {
  const latencies = { get: { count: 3, maxMs: 1e12 } };
  const cache = cacheWith({ latencies });
  const longest = gaugesOf(cache, cachePlan()).find(({ level }) => level === 1e12);
  expect(longest?.max).toBeLessThan(1e12);
  expect(talliesOf(cache)).toContainEqual(expect.objectContaining({ name: 'durations of "get"', count: 3 }));
});

test("the simulator compares a node's \"unavailable\" counter with its clients' errors, and allows no unexpected failure", () => {
  const stats = { failuresByKind: { unavailable: 2, unexpected: 1 } };
  const cache = cacheWith(stats);
  const unavailable = talliesOf(cache).find(({ name }) => name === 'failures that are "unavailable"');
  expect(unavailable?.count).toBe(2);
  const counts = (kind: string, error: string | null) =>
    unavailable?.answers?.counts({ kind, error } as unknown as Operation);
  expect([counts("get", "unavailable"), counts("set", "indeterminate")]).toEqual([true, false]);
  // It may have asked the source instead, or may still be loading.
  expect([counts("getOrLoad", null), counts("getOrLoad", "unavailable")]).toEqual(["perhaps", "perhaps"]);
  expect(gaugesOf(cache, cachePlan())).toContainEqual({ name: "unexpected failures", level: 1, max: 0 });
});

test("the simulator expects a node to count a disk failure after a failed sync, but not after a full disk", () => {
  const cache = cacheWith({ disk: { failures: 1 } });
  const isRight = (kind: "full-disk" | "sync-failure"): boolean => {
    const faults = [{ kind, machine: "n1", startMs: 1, endMs: 2, share: 1 }] as unknown as Plan["faults"];
    return gaugesOf(cache, cachePlan({ faults })).every(({ level, max }) => level <= max);
  };
  expect([isRight("full-disk"), isRight("sync-failure")]).toEqual([false, true]);
});

test("a node that has not caught up by the end of the run is flagged", () => {
  const leftBehind = (isDone: boolean): boolean => {
    const state = { catchUp: { isDone }, nodes: new Map(), records: new Map() };
    const cache = { getStats: () => ({ nodeCount: 3 }), getStateSnapshot: () => state } as unknown as Cache;
    const keeping = { forgetsSoon: false, replication: null, fillsDisks: false };
    const gauges = leftoversOf(cache, createHoldings(), { count: () => 0 } as MachineTimers, keeping);
    return gauges.some(({ level, max }) => level > max);
  };
  expect([leftBehind(true), leftBehind(false)]).toEqual([false, true]);
});

test("the simulator flags a node that counts a checksum error although the network corrupts no frames", () => {
  const stats = { rejectedFrames: { checksum: 1 } };
  const cache = cacheWith(stats);
  const isRight = (settings: Partial<Plan["network"]>): boolean => {
    const plan = cachePlan();
    const gauges = gaugesOf(cache, { ...plan, network: { ...plan.network, ...settings } });
    return gauges.every(({ level, max }) => level <= max);
  };
  expect(isRight({ loss: 0.01 })).toBe(false);
  expect(isRight({ corrupt: 0.01 })).toBe(true);
  expect(isRight({ links: [{ from: "n1", to: "n2", corrupt: 0.01 }] })).toBe(true);
});

test("a node counts as having fetched data from peers only after a restart or a completed, planned membership change", () => {
  const inEpoch = (epoch: number): Cache =>
    ({ getStateSnapshot: () => ({ membership: { configuration: { epoch } } }) }) as unknown as Cache;
  const steady = cachePlan({ clients: [{ id: "c1", machine: "n1" }] });
  const changing = { ...steady, changes: [{ atMs: 1, drain: ["n3"] }] };
  expect(hasTakenOverIn(inEpoch(1), changing, 1)).toBe(false);
  expect(hasTakenOverIn(inEpoch(1), steady, 2)).toBe(true);
  expect(hasTakenOverIn(inEpoch(2), changing, 1)).toBe(true);
  expect(hasTakenOverIn(inEpoch(2), steady, 1)).toBe(false);
});

test("the simulator judges whether a node is full by the configured record limit, not the one that the node reports", () => {
  const holding = (count: number, max: number): Cache =>
    ({
      getUsage: () => [{ what: "records", level: count, max }],
      getStateSnapshot: () => ({ records: new Set(Array.from({ length: count }, (_, index) => index)) }),
    }) as unknown as Cache;
  const plan = cachePlan({ thresholds: { recordsMax: 4 } });
  expect([isFull(holding(5, 1), plan), isFull(holding(6, 100), plan)]).toEqual([false, true]);
  expect(usageOf(holding(7, 100), plan, false)).toEqual([{ name: "records", level: 7, max: 6 }]);
});

test("only overdue tombstones may exceed the reserve of a full node", () => {
  const levelWith = (last: { value: string | null; expireAtMs: number }): number | undefined => {
    const records = new Set([...Array.from({ length: 6 }, () => ({ value: "1", expireAtMs: 0 })), last]);
    const cache = {
      getUsage: () => [{ what: "records", level: records.size, max: 4 }],
      getStateSnapshot: () => ({ records }),
    } as unknown as Cache;
    return usageOf(cache, cachePlan({ thresholds: { recordsMax: 4 } }), false, 100)[0]?.level;
  };
  expect(levelWith({ value: null, expireAtMs: 100 })).toBe(6);
  expect(levelWith({ value: null, expireAtMs: 101 })).toBe(7);
  expect(levelWith({ value: "1", expireAtMs: 100 })).toBe(7);
});
