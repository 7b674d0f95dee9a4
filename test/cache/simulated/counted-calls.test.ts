import { describe, expect, test } from "vitest";
import { countedCalls } from "../../../sim/cache/workload/api/call-statistics.ts";
import {
  type Cache,
  type Namespace,
  type NamespaceStatistics,
  UnavailableError,
} from "../../../src/index.ts";

const NONE: NamespaceStatistics = { hits: 0, misses: 0, getErrors: 0, writes: 0, writeErrors: 0, hitRate: 0 };
const CACHE = { getStateSnapshot: () => ({ stats: {} }) } as unknown as Cache;

/** A namespace whose calls all end in this way, and are counted so. */
function partOf(calls: Partial<Namespace>, after: Partial<NamespaceStatistics>): Namespace {
  const counts = [NONE, { ...NONE, ...after }];
  const part = { getStats: () => counts.shift() ?? { ...NONE, ...after }, ...calls };
  return countedCalls(CACHE, part as unknown as Namespace);
}

describe("the simulation's check of namespace statistics", () => {
  test("rejects a miss that is counted as a hit or not at all", async () => {
    const get = async () => undefined as never;
    await expect(partOf({ get }, { misses: 1 }).get("k")).resolves.toBeUndefined();
    await expect(partOf({ get }, { hits: 1, hitRate: 1 }).get("k")).rejects.toThrow(
      /^wrong answer: a get counts as/,
    );
    await expect(partOf({ get }, {}).get("k")).rejects.toThrow(/^wrong answer: a get counts as/);
  });

  test("allows an update to count as two writes, but not a set", async () => {
    const [set, update] = [async () => {}, async () => 1 as never];
    await expect(partOf({ update }, { writes: 2 }).update("k", () => 1)).resolves.toBe(1);
    await expect(partOf({ set }, { writes: 2 }).set("k", 1)).rejects.toThrow(
      /^wrong answer: a set counts as/,
    );
  });

  test("rejects a failed set that is not counted as an error", async () => {
    const set = () => Promise.reject(new UnavailableError("too few answers"));
    await expect(partOf({ set }, { writeErrors: 1 }).set("k", 1)).rejects.toThrow("too few answers");
    await expect(partOf({ set }, {}).set("k", 1)).rejects.toThrow("a set that failed counts as 0 errors");
  });

  test("rejects a hit rate that does not match the hits and misses", async () => {
    const get = async () => 1 as never;
    await expect(partOf({ get }, { hits: 1 }).get("k")).rejects.toThrow(
      "of 1 hits and 0 misses, the rate is 0",
    );
  });
});
