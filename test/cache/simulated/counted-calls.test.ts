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

describe("a namespace counts", () => {
  test("a read as what it has found", async () => {
    const get = async () => undefined as never;
    await expect(partOf({ get }, { misses: 1 }).get("k")).resolves.toBeUndefined();
    await expect(partOf({ get }, { hits: 1, hitRate: 1 }).get("k")).rejects.toThrow(
      /^wrong answer: a get counts as/,
    );
    await expect(partOf({ get }, {}).get("k")).rejects.toThrow(/^wrong answer: a get counts as/);
  });

  test("an update of a value with tags twice, and other writes once", async () => {
    const [set, update] = [async () => {}, async () => 1 as never];
    await expect(partOf({ update }, { writes: 2 }).update("k", () => 1)).resolves.toBe(1);
    await expect(partOf({ set }, { writes: 2 }).set("k", 1)).rejects.toThrow(
      /^wrong answer: a set counts as/,
    );
  });

  test("a failure as one", async () => {
    const set = () => Promise.reject(new UnavailableError("too few answers"));
    await expect(partOf({ set }, { writeErrors: 1 }).set("k", 1)).rejects.toThrow("too few answers");
    await expect(partOf({ set }, {}).set("k", 1)).rejects.toThrow("a set that failed counts as 0 errors");
  });

  test("hits as a share of all reads", async () => {
    const get = async () => 1 as never;
    await expect(partOf({ get }, { hits: 1 }).get("k")).rejects.toThrow(
      "of 1 hits and 0 misses, the rate is 0",
    );
  });
});
