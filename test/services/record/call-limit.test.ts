import { expect, test } from "vitest";
import { Processes } from "../../../sim/services/record/processes.ts";
import type { RecordedCall } from "../../../sim/services/record/providers/watch-calls.ts";

const encoded = (json: object): string => Buffer.from(JSON.stringify(json)).toString("base64");
const poll = (at: number): RecordedCall => ({
  atMs: at,
  method: "POST",
  url: "https://queue.example/",
  headers: [],
  body: encoded({ action: "receive", since: at }),
  status: 200,
  answerHeaders: [],
  answer: encoded({ state: "pending", messages: [], requestId: `r${at}` }),
});

function keptOf(calls: readonly RecordedCall[]): RecordedCall[] {
  const seen = new Processes();
  seen.add(1, { type: "start", ppid: 0, atMs: 0 });
  for (const call of calls) seen.add(1, { type: "call", call });
  return seen.all.flatMap((each) => each.calls);
}

test.each<[string, Partial<RecordedCall>]>([
  ["an operation in a header", { headers: [["x-amz-target", "Queue.Send"]] }],
  ["an operation in the body", { body: encoded({ action: "send", since: 0 }) }],
  ["an operation in the query", { url: "https://queue.example/?do=send" }],
  ["a message in its response", { answer: encoded({ messages: [{ text: "hello" }] }) }],
  ["a new state in its response", { answer: encoded({ state: "done" }) }],
])(
  "the recorder keeps only 50 of 200 similar polls, but also a later call that differs by %s",
  (_, difference) => {
    const polls = Array.from({ length: 200 }, (__, at) => poll(at));
    const other = { ...poll(200), ...difference };
    expect(keptOf([...polls, other])).toEqual([...polls.slice(0, 50), other]);
  },
);

test("the recorder keeps at most 1,000 outgoing calls even if each has different fields", () => {
  const calls = Array.from({ length: 1100 }, (_, at) => ({ ...poll(at), body: encoded({ [`f${at}`]: 1 }) }));
  expect(keptOf(calls)).toHaveLength(1000);
});
