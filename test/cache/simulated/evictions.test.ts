import { describe, expect, test } from "vitest";
import { createCacheSystem } from "../../../sim/cache/cache.ts";
import { createEvictionWatch } from "../../../sim/cache/monitors/evictions.ts";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import { replay } from "../../../sim/engine/trace/replay.ts";
import { type CacheOptions, type CacheRecord, createCache, openCache, policies } from "../../../src/index.ts";
import { cachePlan, endings, replayCache } from "../../support/cache-plan.ts";

const KEYS = ["a", "b", "c"];

/** Each key is written by one client, and then read by another. */
const plan = cachePlan({
  operations: KEYS.flatMap((key, place) => [
    { id: `set ${key}`, client: "c1", atMs: 100 * (place + 1), f: "set", key, input: { value: key } },
    { id: `get ${key}`, client: "c2", atMs: 1000 + 100 * place, f: "get", key },
  ]),
  thresholds: { recordsMax: 2, stubsMax: 10 },
  phases: { healMs: 1500, settleMs: 5000, endMs: 6000 },
});

describe("a plan with limits.stubsMax has nodes that evict", () => {
  test("what they evicted may be missing", async () => {
    const { outcome } = await replayCache(plan);
    expect(endings(outcome)).toMatchObject({ "get a": "miss", "get b": "b", "get c": "c" });
    expect(outcome.violations).toEqual([]);
  });

  test("without it a full node refuses the write", async () => {
    const { outcome } = await replayCache({ ...plan, thresholds: { recordsMax: 2 } });
    expect(endings(outcome)).toMatchObject({ "set c": "fail", "get a": "a" });
  });

  test("a node that evicts while there is room breaks a bound", async () => {
    const small = (options: CacheOptions): CacheOptions => ({
      ...options,
      limits: { ...options.limits, recordsMax: 1 },
    });
    const system = createCacheSystem(policies, {
      createCache: (options) => createCache(small(options)),
      openCache: (options) => openCache({ ...options, ...small(options) }),
    });
    const { violations } = (await replay(plan, { system, invariants })).outcome;
    expect(new Set(violations.map(({ invariant }) => invariant))).toEqual(new Set(["bounds"]));
    expect(violations[0]?.summary).toMatch(
      /^n1, in life 1, had 2 values evicted although there was room at /,
    );
  });
});

describe("evictions are compared with what a node counts", () => {
  const record = (key: string, value: string | null): CacheRecord => {
    return {
      key,
      version: { counter: 1, node: "n1", incarnation: 1 },
      value,
      expireAtMs: 1000,
      operation: 1,
    };
  };
  const wrongAfter = (evictions: number): readonly string[] => {
    const watch = createEvictionWatch({ recordsMax: 1 }, () => 0);
    const witness = watch.besides(undefined);
    witness.changed(undefined, record("a", "1"));
    witness.changed(undefined, record("b", "1"));
    witness.changed(record("a", "1"), record("a", null));
    return watch
      .gauges({ evictions })
      .filter(({ level, max }) => level > max)
      .map(({ name }) => name);
  };

  test.each([
    { counted: 0, wrong: ["evictions that are not counted"] },
    { counted: 1, wrong: [] },
    { counted: 2, wrong: ["evictions counted"] },
  ])("$counted for one", ({ counted, wrong }) => {
    expect(wrongAfter(counted)).toEqual(wrong);
  });
});

describe("what a node evicts must be due", () => {
  const record = (key: string, value: string | null, expireAtMs: number): CacheRecord => {
    return { key, version: { counter: 1, node: "n1", incarnation: 1 }, value, expireAtMs, operation: 1 };
  };

  test.each([
    { name: "the one used longest ago", evicted: "b", ends: 100, outOfTurn: 0 },
    { name: "one that was used since", evicted: "a", ends: 100, outOfTurn: 1 },
    { name: "one that is not over, while another one is", evicted: "b", ends: 5, outOfTurn: 1 },
    { name: "one that is over", evicted: "c", ends: 5, outOfTurn: 0 },
  ])("$name", ({ evicted, ends, outOfTurn }) => {
    const watch = createEvictionWatch({ recordsMax: 2 }, () => 10);
    const held = new Map(
      ["a", "b", "c"].map((key) => [key, record(key, "1", key === "c" ? ends : 100)] as const),
    );
    const witness = watch.besides(undefined);
    witness.meet({ heldOf: (key) => held.get(key) });
    for (const each of held.values()) witness.changed(undefined, each);
    witness.used?.("a");
    const before = held.get(evicted) as CacheRecord;
    held.set(evicted, { ...before, value: null });
    witness.changed(before, held.get(evicted));
    const gauge = watch.gauges({ evictions: 1 }).find(({ name }) => name.includes("before others"));
    expect(gauge?.level).toBe(outOfTurn);
  });
});
