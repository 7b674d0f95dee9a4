import { expect, test } from "vitest";
import { callStory } from "../../../sim/campaign/explain/calls/call-story.ts";
import type { Call } from "../../../sim/engine/contract/call.ts";
import type { Operation } from "../../../sim/engine/contract/history.ts";

/** One call a millisecond. */
function chargeOf(operation: string, id: number): Call {
  const at = { timeUs: id * 1000, event: id, order: id };
  return {
    id,
    operation,
    activity: operation,
    from: "api",
    to: "payments",
    protocol: "http",
    kind: "POST /charges",
    request: { summary: "POST /charges" },
    answer: { summary: "201", status: "201", isError: false },
    access: { reads: [], writes: ["/charges"] },
    fate: "answered",
    transaction: null,
    parent: null,
    source: null,
    sentAt: at,
    receivedAt: at,
    answeredAt: at,
    endedAt: at,
  } as unknown as Call;
}

test("the story of a race has the calls of its own trial, and of no other", () => {
  const calls = ["A#1", "B#2", "A#3", "B#4", "A#5", "A#5"].map(chargeOf);
  const operations = ["A#3", "B#4"].map((id) => ({ id, callUs: 1500, returnUs: 3500 }) as Operation);
  const story = callStory(
    { calls, events: [] },
    { invariant: "no-races", key: null, summary: "Two charges.", steps: [], notes: [], operations },
  );
  expect(story.calls.map(({ operation }) => operation)).toEqual(["A#3", "B#4"]);
  expect(story.alternatives).toEqual([]);
});
