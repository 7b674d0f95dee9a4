import { createSystemClock } from "@phyxius/clock";
import { expect, test } from "vitest";
import {
  exemptsItself,
  noteBarrier,
  noteContact,
  passedTooEarly,
} from "../../../sim/cache/monitors/barrier-watch.ts";
import { createView, type SeenNode } from "../../../sim/cache/monitors/cluster-view.ts";
import type { Json } from "../../../src/base/messages.ts";

const INCARNATION = 2;
const OVER = [["a", INCARNATION, 1]];

function node(id: string, epoch = 1): SeenNode {
  const counters = { incarnation: INCARNATION, epoch, forgotten: 0, promisedUpTo: 0 };
  const standing = () => ({ ...counters, isChanging: epoch % 2 === 0, hasCaughtUp: true, others: ["b"] });
  return { id, insights: [{ standing }], clock: createSystemClock(), backing: null, isUp: true };
}

/** The node "a" passes a barrier after "b" has heard these of its requests. */
function problemAfter(
  ...heard: readonly (readonly [request: number, body: Json, life?: number])[]
): string | null {
  const view = createView();
  for (const [request, body, incarnation = INCARNATION] of heard) {
    // Each time in another incarnation.
    noteBarrier(view, node("b"), "a", {
      type: "policy",
      kind: "barrier",
      key: "",
      record: null,
      incarnation,
      request,
      body,
    });
  }
  return passedTooEarly(view, node("a"));
}

test("a barrier is passed only when the others were told what is over, after they were asked", () => {
  expect(problemAfter([1, null], [2, OVER])).toBeNull();
  expect(problemAfter([1, null], [2, OVER], [3, null])).toBe(
    "a forgets records early, and has not told b which requests are over",
  );
});

test("a question that comes late, or from an earlier incarnation, changes nothing", () => {
  expect(problemAfter([2, OVER], [1, null])).toBeNull();
  expect(problemAfter([2, OVER], [9, null, INCARNATION - 1])).toBeNull();
});

test.each([
  { name: "nothing", ignored: undefined, isExempt: true },
  { name: "earlier requests", ignored: { incarnation: INCARNATION, request: 6 }, isExempt: true },
  { name: "an earlier life", ignored: { incarnation: INCARNATION - 1, request: 9 }, isExempt: true },
  { name: "the same requests", ignored: { incarnation: INCARNATION, request: 7 }, isExempt: false },
  { name: "a later life", ignored: { incarnation: INCARNATION + 1, request: 1 }, isExempt: false },
])("a node tells others which requests are over, and itself drops $name", ({ ignored, isExempt }) => {
  const runner = node("a");
  runner.insights.push({ ignoredOf: (peer) => (peer === "b" ? ignored : undefined) });
  const view = { ...createView(), nodes: new Map([["a", runner]]) };
  const body = [...OVER, ["b", INCARNATION, 7]];
  const request = { kind: "barrier", key: "", record: null, incarnation: INCARNATION, request: 2, body };
  expect(exemptsItself(view, "a", { type: "policy", ...request })).toBe(
    isExempt ? "a tells others that request 7 of b is over, and would still take it itself" : null,
  );
});

// A membership change takes two epochs.
test.each([
  { name: "has missed three changes", contacts: [1], epoch: 7, isAllowed: true },
  { name: "has missed two changes", contacts: [1], epoch: 5, isAllowed: false },
  { name: "was told of the first of three changes", contacts: [3, 1], epoch: 7, isAllowed: false },
  { name: "misses a change that is incomplete", contacts: [1], epoch: 8, isAllowed: false },
  { name: "is in a cluster without eviction", contacts: [], epoch: 7, isAllowed: false },
])("a barrier may leave out a node that $name: $isAllowed", ({ contacts, epoch, isAllowed }) => {
  const view = createView();
  const request = {
    type: "policy",
    kind: "barrier",
    key: "",
    record: null,
    incarnation: INCARNATION,
    request: 1,
    body: null,
  } as const;
  noteBarrier(view, node("b"), "a", request);
  for (const contact of contacts) noteContact(view, node("b"), "a", request, contact);
  expect(passedTooEarly(view, node("a", epoch))).toBe(
    isAllowed ? null : "a forgets records early, and has not told b which requests are over",
  );
});
