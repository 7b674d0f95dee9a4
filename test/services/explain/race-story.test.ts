import { expect, test } from "vitest";
import { callStory } from "../../../sim/services/explain/call-story.ts";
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

test("a race report includes only the calls of the racing operations", () => {
  const calls = ["A#1", "B#2", "A#3", "B#4", "A#5", "A#5"].map(chargeOf);
  const operations = ["A#3", "B#4"].map((id) => ({ id, callUs: 1500, returnUs: 3500 }) as Operation);
  const story = callStory(
    { calls, events: [] },
    { invariant: "no-races", key: null, summary: "Two charges.", steps: [], notes: [], operations },
  );
  expect(story.calls.map(({ operation }) => operation)).toEqual(["A#3", "B#4"]);
  expect(story.alternatives).toEqual([]);
});

const ownViolation = (summary: string, ...ids: string[]) => ({
  invariant: "own",
  key: null,
  summary,
  notes: [],
  operations: ids.map((id) => ({ id, callUs: 0, returnUs: 9000 }) as Operation),
});

function queryOf(id: number, parent: number | null, kind: string, answer: string): Call {
  const [reads, writes] = kind.startsWith("select") ? [["coupons"], []] : [[], ["coupons"]];
  return {
    ...chargeOf("c1#1", id),
    parent,
    to: "db",
    protocol: "postgres",
    kind,
    request: { summary: kind },
    answer: { summary: answer, status: answer, isError: false },
    access: { reads, writes },
  };
}

test("two concurrent requests of one operation are diagnosed as a SQL race, not as a retry", () => {
  const requests = [0, 1].map((id) => {
    const sent = chargeOf("c1#1", id);
    return { ...sent, from: "clients", to: "api", endedAt: { ...sent.sentAt, order: 9 } };
  });
  const [read, write] = ["select used from coupons", "update coupons set used = true"];
  const calls = [
    ...requests,
    ...[0, 1].map((parent) => queryOf(2 + parent, parent, read, "false")),
    ...[0, 1].map((parent) => queryOf(4 + parent, parent, write, "UPDATE 1")),
  ];
  const story = callStory({ calls, events: [] }, ownViolation("c1#1 has two charges for one coupon", "c1#1"));
  expect(story.pattern).toMatchObject({ kind: "race", calls: [{ id: 3 }, { id: 4 }, { id: 5 }] });
  expect(story.alternatives).toEqual([]);
});

test("a failure report omits polls that returned nothing", () => {
  const polls = Array.from({ length: 6 }, (_, id) => ({
    ...queryOf(id, null, "EVALSHA jobs:*", "[0,0,0,0]"),
    operation: null,
  }));
  const calls = [...polls, { ...queryOf(6, null, "EVALSHA jobs:*", '["pay"]'), operation: null }];
  expect(callStory({ calls, events: [] }, ownViolation("a job is missing")).calls).toMatchObject([{ id: 6 }]);
});
