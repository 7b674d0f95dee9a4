import { expect, test } from "vitest";
import { cachePlan, endings, replayCache } from "../../support/cache-plan.ts";

/**
 * n2 reads "a", which lives until 200 ms, and stands still before the answers reach it; "b" replaces "a"
 * meanwhile. When n2 goes on, "a" has expired, but at no moment was there nothing: the read must find "b".
 */
test("a paused read returns the newer value if the old value was replaced and then expired", async () => {
  const { outcome } = await replayCache(
    cachePlan({
      operations: [
        { id: "c1#1", client: "c1", atMs: 0, f: "set", key: "k", input: { value: "a", ttlMs: 200 } },
        { id: "c2#1", client: "c2", atMs: 100, f: "get", key: "k" },
        { id: "c3#1", client: "c3", atMs: 120, f: "set", key: "k", input: { value: "b" } },
      ],
      faults: [{ kind: "pause", startMs: 105, endMs: 400, machine: "n2" }],
    }),
  );
  expect(endings(outcome)).toEqual({ "c1#1": "ok", "c2#1": "b", "c3#1": "ok" });
  expect(outcome.violations).toEqual([]);
});

test("a paused read returns a miss if the value expired during the pause", async () => {
  const { outcome } = await replayCache(
    cachePlan({
      operations: [
        { id: "c1#1", client: "c1", atMs: 0, f: "set", key: "k", input: { value: "a", ttlMs: 200 } },
        { id: "c2#1", client: "c2", atMs: 100, f: "get", key: "k" },
      ],
      faults: [{ kind: "pause", startMs: 105, endMs: 400, machine: "n2" }],
    }),
  );
  expect(endings(outcome)).toEqual({ "c1#1": "ok", "c2#1": "miss" });
  expect(outcome.violations).toEqual([]);
});
