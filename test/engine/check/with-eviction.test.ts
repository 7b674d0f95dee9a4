import { expect, test } from "vitest";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import { cachePlan } from "../../support/cache-plan.ts";
import { defined } from "../../support/defined.ts";
import { history, record } from "./history-builder.ts";

const EVICTING = cachePlan({ thresholds: { stubsMax: 10 } });
const JUDGED = ["linearizable", "regular", "acknowledged-writes-survive"];

/** The names of those that find something wrong. The last reads begin when the system has settled. */
function broken(plan = cachePlan(), ...lines: readonly string[]): readonly string[] {
  const run = { ...record(history(...lines)), plan };
  return invariants
    .filter((invariant) => JUDGED.includes(invariant.name) && invariant.check(run).length > 0)
    .map(({ name }) => name);
}

test.each([
  ["a get", ["c1 set a 0..1", "c2 get - 5001..5002"]],
  ["a getOrLoad", ["c1 set a 0..1", "c2 getOrLoad b 2..3", "c2 get b 5001..5002"]],
  ["a touch", ["c1 set a 0..1", "c2 touch 2..3 found=-", "c2 get - 5001..5002"]],
  ["a compareAndSet", ["c1 set a 0..1", "c2 compareAndSet b 2..3 expects=a found=-", "c2 get - 5001..5002"]],
])("with eviction enabled, a miss by %s after a write is not a violation", (_, lines) => {
  expect(broken(EVICTING, ...lines)).toEqual([]);
});

test("after recovery, a set with an unknown outcome is accepted only under the quorum policy with full stores", () => {
  const operationsEnd = invariants.find(({ name }) => name === "operations-end");
  const mayBeUnclear = (plan: ReturnType<typeof cachePlan>, operation: string): boolean => {
    const lines = history(`c1 ${operation} 5001..5002? error=indeterminate due=6001`);
    return operationsEnd?.check({ ...record(lines), plan }).length === 0;
  };
  const thresholds = { recordsMax: 1 };
  const full = cachePlan({ policy: "quorum(read=2,write=2)", thresholds });
  expect(mayBeUnclear(full, "set a")).toBe(true);
  expect(mayBeUnclear(full, "delete")).toBe(false);
  // The history's only key cannot fill a store of ten, whatever the node reports.
  expect(mayBeUnclear({ ...full, thresholds: { recordsMax: 10 } }, "set a")).toBe(false);
  expect(mayBeUnclear(cachePlan({ policy: "abd", thresholds }), "set a")).toBe(false);
  expect(mayBeUnclear(cachePlan({ policy: "quorum" }), "set a")).toBe(false);
});

test("without eviction, a miss after a write is a violation", () => {
  expect(broken(cachePlan(), "c1 set a 0..1", "c2 get - 5001..5002")).toEqual(JUDGED);
});

test("with eviction enabled, a stale read is still a violation", () => {
  const lines = ["c1 set a 0..1", "c1 set b 2..3", "c2 get - 4..5", "c2 get a 5001..5002"];
  expect(broken(EVICTING, ...lines)).toEqual(JUDGED);
});

test("a failed final read is excused only if a full replica keeps it from completing an interrupted write of its key", () => {
  const operationsEnd = defined(invariants.find(({ name }) => name === "operations-end"));
  function mayFail(write: string, full: string, read = "c2 get - 5001..5002! error=unavailable"): boolean {
    const machines = [
      { machine: full, incarnation: 1, isUp: true, bootedAtUs: 0, replicas: [], isFull: true },
    ];
    const parts = { settleMs: 5000, machines, owners: () => ["n1", "n2"] };
    return operationsEnd.check(record(history(write, read), parts)).length === 0;
  }
  const halfMade = "c1 delete 0..1? error=indeterminate";
  expect(mayFail(halfMade, "n2")).toBe(true);
  expect(mayFail(halfMade, "n3")).toBe(false);
  expect(mayFail("c1 delete 0..1", "n2")).toBe(false);
  expect(mayFail(`${halfMade} key=other`, "n2")).toBe(false);
  expect(mayFail(halfMade, "n2", "c2 get - 5001..9000! error=unavailable")).toBe(false);
});

test("reading an evicted value again after a miss is a violation", () => {
  const hit = "c2 get a 5001..5002";
  expect(broken(EVICTING, "c1 set a 0..1", "c2 get - 2..3", hit)).toEqual(["linearizable"]);
  expect(broken(EVICTING, "c1 set a 0..4", "c2 get - 2..3", hit)).toEqual([]);
});

test("only an eviction of the same key, since its last write, excuses a miss", () => {
  const lines = history("c1 set a 0..1", "c1 set b 10..11", "c2 get - 5001..5002");
  const { key } = defined(lines[0]);
  function brokenAfter(...evictions: [key: string, atUs: number][]): string[] {
    const keyEvents = evictions.map(([evicted, atUs]) => ({ event: "evicted", key: evicted, atUs }));
    const run = { ...record(lines), plan: EVICTING, keyEvents };
    return JUDGED.filter(
      (name) => defined(invariants.find((each) => each.name === name)).check(run).length > 0,
    );
  }
  expect(brokenAfter([key, 20_000])).toEqual([]);
  expect(brokenAfter()).toEqual(JUDGED);
  expect(brokenAfter([key, 5000], ["other", 20_000], [key, 6_000_000])).toEqual(JUDGED);
});
