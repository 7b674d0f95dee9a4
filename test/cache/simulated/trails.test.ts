import { expect, test } from "vitest";
import { createTrailWatch } from "../../../sim/cache/monitors/event-watches.ts";
import type { CacheEvent } from "../../../src/index.ts";

const problemsOf = (...events: readonly object[]): readonly (string | null)[] => {
  const problemOf = createTrailWatch();
  return events.map((event) => problemOf({ operation: "n1@1#1", key: "k", ...event } as CacheEvent));
};

test("all that is notified of an operation is about its key, and it ends as what it began as", () => {
  const began = { type: "cache.get.started" };
  expect(problemsOf(began, { type: "cache.node.error", nodeId: "n2" }, { type: "cache.get.miss" })).toEqual([
    null,
    null,
    null,
  ]);
  expect(problemsOf(began, { type: "cache.get.miss", key: "other" })[1]).toBe(
    'n1@1#1 began with "k", and cache.get.miss is about "other"',
  );
  expect(problemsOf(began, { type: "cache.set.completed" })[1]).toBe(
    "n1@1#1 began as a get, and ended with cache.set.completed",
  );
});

test("no text speaks of undefined", () => {
  const failed = (error: string) => problemsOf({ type: "cache.get.error", error })[0];
  expect(failed("no answer within 100 ms")).toBeNull();
  expect(failed("no answer within undefined ms")).toBe(
    'cache.get.error says "no answer within undefined ms"',
  );
});
