import { expect, test } from "vitest";
import { checkRecording } from "../../../../sim/engine/check/check-recording.ts";
import type { CheckRecordingOptions } from "../../../../sim/engine/check/checked-recording.ts";
import { edn, sequence } from "../check-text.ts";

async function anomaliesOf(text: string, options: CheckRecordingOptions = {}) {
  const checked = await checkRecording([new TextEncoder().encode(text)], "h", options);
  if (!checked.ok) throw new Error(JSON.stringify(checked.problems));
  const { report, transactions } = checked.value;
  const anomalies = Object.keys(transactions?.anomalies ?? {});
  expect(report.verdict).toBe(anomalies.length === 0 ? "valid" : "violation");
  return anomalies;
}

const send = (key: number, value: number, offset: number): string =>
  `send [[:send ${key} ${value}]] -> [[:send ${key} [${offset} ${value}]]]`;
const poll = (...polled: readonly string[]): string =>
  `poll [[:poll]] -> [${polled.map((messages) => `[:poll {1 [${messages}]}]`).join(" ")}]`;

test.each([
  [
    "what was sent is polled in order, with gaps that transactions leave",
    [send(1, 5, 0), send(1, 6, 2), poll("[0 5] [2 6]")],
    [],
  ],
  ["what nobody has polled yet", [send(1, 5, 0), send(1, 6, 1), poll("[0 5]")], []],
  [
    "a message below the last one that was polled",
    [send(1, 5, 0), send(1, 6, 1), poll("[1 6]")],
    ["lost-write"],
  ],
  ["a message that nobody sent", [send(1, 5, 0), poll("[0 5] [1 7]")], ["unexpected-message"]],
  [
    "two messages at one offset",
    [send(1, 5, 0), send(1, 6, 0), poll("[0 5]")],
    ["inconsistent-offsets", "nonmonotonic-send", "lost-write"],
  ],
  ["one message at two offsets", [send(1, 5, 0), poll("[0 5] [1 5]")], ["duplicate"]],
  [
    "a poll that leaves one out",
    [send(1, 5, 0), send(1, 6, 1), send(1, 7, 2), poll("[0 5] [2 7]"), "assign [1]", poll("[1 6]")],
    ["poll-skip"],
  ],
  [
    "two polls that leave one out",
    [send(1, 5, 0), send(1, 6, 1), send(1, 7, 2), poll("[0 5]"), poll("[2 7]")],
    ["poll-skip", "lost-write"],
  ],
  ["a message that is polled again", [send(1, 5, 0), poll("[0 5]"), poll("[0 5]")], ["nonmonotonic-poll"]],
  ["the same by a subscriber", ["subscribe [1]", send(1, 5, 0), poll("[0 5]"), poll("[0 5]")], []],
  ["sends that go back", [send(1, 5, 1), send(1, 6, 0), poll("[0 6] [1 5]")], ["nonmonotonic-send"]],
  ["a poll that goes back", [send(1, 5, 0), send(1, 6, 1), poll("[1 6]", "[0 5]")], ["nonmonotonic-poll"]],
])(
  "the Kafka-style log checker reports only lost, duplicated, invented or reordered messages: %s",
  async (_, calls, anomalies) => {
    expect(await anomaliesOf(sequence("assign [1]", ...calls))).toEqual(anomalies);
  },
);

test("polling a failed or uncommitted send is an anomaly", async () => {
  const failed = edn("0 invoke send [[:send 1 5]]", "0 fail send [[:send 1 5]]");
  expect(await anomaliesOf(failed + sequence(poll("[0 5]")))).toEqual(["aborted-read"]);
  const own = "txn [[:send 1 5] [:poll]] -> [[:send 1 [0 5]] [:poll {1 [[0 5]]}]]";
  expect(await anomaliesOf(sequence(own))).toEqual(["precommitted-read"]);
});

test("the messages in --initial count as already in the log, and need not be polled", async () => {
  const text = sequence(poll("[1 7]"), send(1, 5, 2), poll("[2 5]"));
  expect(await anomaliesOf(text)).toEqual(["unexpected-message"]);
  const initial = {
    1: [
      [0, 6],
      [1, 7],
    ],
  };
  expect(await anomaliesOf(text, { initial })).toEqual([]);
  expect(await anomaliesOf(sequence(send(1, 5, 1), poll("[1 5]")), { initial })).toEqual([
    "inconsistent-offsets",
  ]);
  await expect(anomaliesOf(text, { initial: [7] })).rejects.toThrow(
    "--initial: expected the messages of each key",
  );
});

test("the log checker accepts a value as often as it was sent, and reports any further copy as a duplicate", async () => {
  const failed = edn("0 invoke send [[:send 1 5]]", "0 fail send [[:send 1 5]]");
  expect(await anomaliesOf(sequence(send(1, 5, 0)) + failed + sequence(poll("[0 5]")))).toEqual([]);
  expect(await anomaliesOf(sequence(send(1, 5, 0), send(1, 6, 1), poll("[1 6]")) + failed)).toEqual([
    "lost-write",
  ]);
  const twice = [send(1, 5, 0), send(1, 5, 1)];
  expect(await anomaliesOf(sequence(...twice, poll("[0 5] [1 5]")))).toEqual([]);
  expect(await anomaliesOf(sequence(...twice, poll("[1 5]")))).toEqual(["lost-write"]);
  expect(await anomaliesOf(sequence(...twice, poll("[0 5] [1 5] [2 5]")))).toEqual(["duplicate"]);
  const again = "txn [[:poll] [:send 1 5]] -> [[:poll {1 [[0 5]]}] [:send 1 [1 5]]]";
  expect(await anomaliesOf(sequence(send(1, 5, 0), again))).toEqual([]);
});
