/** The advice, the blamed line and the impact of a race, on data. */
import { expect, test } from "vitest";
import { Secrets } from "../../../sim/engine/text/secrets.ts";
import { finishCalls } from "../../../sim/services/calls/live-call.ts";
import type { Observation } from "../../../sim/services/trials/observation.ts";
import { Variation } from "../../../sim/services/trials/outcome.ts";
import { impactOf } from "../../../sim/services/trials/races/impact.ts";
import { repairsOf } from "../../../sim/services/trials/races/repairs.ts";
import { blamedCall } from "../../../sim/services/trials/races/story.ts";
import { judge } from "../../../sim/services/trials/races/verdict.ts";
import { defined } from "../../support/defined.ts";
import { added, call, changed, seen, WRITE } from "./race-data.ts";

function described(overlap: Observation, sequence: Observation, made = [call("A#1", "select")]) {
  const variation = new Variation(() => true);
  const race = variation.outcomeOf({ ...overlap, calls: [WRITE, ...made] });
  const controls = { orders: [variation.outcomeOf(sequence)], parts: null, privateTexts: null };
  const suspect = { verdict: defined(judge(race, controls)), race, controls };
  const calls = finishCalls(race.observation.calls, new Secrets());
  return {
    advice: repairsOf(suspect, calls),
    line: blamedCall(calls, calls, suspect)?.source?.line,
    impact: impactOf(suspect),
  };
}

const OK = [200, 200];
const rows = (...values: number[]) => values.map((blip, id) => added("zork", { id, blip }));
const total = (n: number) => changed({ n: 100 }, { n });

test.each([
  ["a copy of a balance", total(160), 130, "blip follows items.n, so protect that with a lock", false],
  ["a running total", [], 130, "blip is computed from earlier data", false],
  ["a serial number", [], 101, "a sequence", true],
])(
  "the fix suggested for a duplicated value is a unique index only for serial numbers: %s",
  (_, others, second, expected, isUnique) => {
    const { advice } = described(
      seen(OK, [...others, ...rows(100, 100)]),
      seen(OK, [...others, ...rows(100, second)]),
    );
    expect(advice).toContain(expected);
    expect(advice.includes("unique")).toBe(isUnique);
  },
);

test.each([
  ["a second row", rows(1, 1), rows(1), true],
  ["an overdraft", total(-20), total(40), false],
  ["two ledger rows for one debit", [...rows(1, 1), ...total(40)], [...rows(1), ...total(40)], false],
])("a unique index is advised only where it helps: %s", (_, overlap, sequence, isUnique) => {
  expect(described(seen(OK, overlap), seen([200, 409], sequence)).advice.includes("unique")).toBe(isUnique);
});

test.each([
  ["the lock is held", "select for update", "1", 2],
  ["the write under the lock is held", "update", "1", 2],
  ["the lock is outside a transaction", "select for update", null, 1],
])(
  "a race report blames the read that no effective lock protects when %s",
  (_, kind, transaction, blamed) => {
    const calls = [
      { ...call("A#1", "select for update", { reads: ["items"], line: 1 }), transaction },
      call("B#2", "select", { reads: ["items"], line: 2 }),
      { ...call("A#1", "update", { writes: ["items"], line: 3 }), transaction },
      call("B#2", "update", { writes: ["items"], line: 4 }),
    ];
    const order = { kind: "overlap", first: 0, at: { kind, nth: 0, holdMs: 1 } } as const;
    const { advice, line } = described(seen(OK, total(130), { order }), seen(OK, total(160)), calls);
    expect(line).toBe(blamed);
    expect(advice.includes("the read at api.mjs:2. The lock at api.mjs:1")).toBe(blamed === 2);
  },
);

test.each([
  ["a lost deposit", "wrong amount", total(130), seen(OK, total(160))],
  ["a lost count", undefined, total(101), seen(OK, total(102))],
  ["a double booking", "bypassed check", rows(1, 1), seen([200, 409], rows(1))],
])("a race that causes %s is given the impact %s", (_, impact, overlap, sequence) => {
  expect(described(seen(OK, overlap), sequence).impact).toBe(impact);
});
