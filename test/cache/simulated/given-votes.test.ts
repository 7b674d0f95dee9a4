import { createSystemClock } from "@phyxius/clock";
import { expect, test } from "vitest";
import { createGivenVoteWatch, oversized } from "../../../sim/cache/monitors/request-hooks.ts";
import type { Standing } from "../../../src/base/witness.ts";

const record = {
  key: "k",
  version: { counter: 1, node: "b", incarnation: 1 },
  value: "1",
  expireAtMs: 1,
  operation: 1,
};
const head = { incarnation: 1, request: 7 };

function confirm(askedIn: readonly number[], now: Pick<Standing, "epoch" | "hasCaughtUp">): string | null {
  const standing = { ...now, incarnation: 1, isChanging: false, others: [], forgotten: 0, promisedUpTo: 0 };
  const insights = [{ standing: () => standing, voteOn: () => null }];
  const watch = createGivenVoteWatch({
    id: "a",
    insights,
    clock: createSystemClock(),
    backing: null,
    isUp: true,
  });
  for (const epoch of askedIn) watch.heard("b", { type: "store", ...head, record }, epoch);
  return watch.answers("b", { type: "store-reply", ...head, requester: 1, known: [], isStored: true });
}

test("a replica confirms a write in the configuration in which it was sent last", () => {
  expect(confirm([2, 3, 2], { epoch: 3, hasCaughtUp: true })).toBeNull();
  expect(confirm([2], { epoch: 3, hasCaughtUp: true })).toBe(
    "in epoch 3, a confirmed a write that b had sent in epoch 2",
  );
});

test("a replica that may not vote on a key confirms nothing", () => {
  expect(confirm([3], { epoch: 3, hasCaughtUp: false })).toBe(
    'a had not caught up, and sent b a "store-reply" for "k"',
  );
});

test("messages of background work keep to the sizes of the plan", () => {
  const fetch = { type: "fetch", ...head, keys: ["x", "y", "z"] } as const;
  expect(oversized("a", fetch, {})).toBeNull();
  expect(oversized("a", fetch, { thresholds: { keysPerFetch: 3 } })).toBeNull();
  expect(oversized("a", fetch, { thresholds: { keysPerFetch: 2 } })).toBe(
    'keysPerFetch is 2, and a "fetch" of a had 3',
  );
});
