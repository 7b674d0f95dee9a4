import { describe, expect, test } from "vitest";
import { createCacheSystem } from "../../../sim/cache/cache.ts";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import { replay } from "../../../sim/engine/trace/replay.ts";
import { type CacheOptions, createCache, openCache, policies } from "../../../src/index.ts";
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

describe("eviction in a simulated cluster", () => {
  test("a miss of an evicted key is not a violation", async () => {
    const { outcome } = await replayCache(plan);
    expect(endings(outcome)).toMatchObject({ "get a": "miss", "get b": "b", "get c": "c" });
    expect(outcome.violations).toEqual([]);
  });

  test("a full node rejects the write if the test plan does not enable eviction", async () => {
    const { outcome } = await replayCache({ ...plan, thresholds: { recordsMax: 2 } });
    expect(endings(outcome)).toMatchObject({ "set c": "fail", "get a": "a" });
  });

  test("a node that evicts below its configured limit is reported as a violation", async () => {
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
    expect(violations[0]?.summary).toMatch(/^A node evicted "a" .* within recordsMax/);
  });
});
