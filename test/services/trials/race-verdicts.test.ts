/** Each rule of the judge of races, on data. `kinds.slow.test.ts` has them with a real service. */
import { expect, test } from "vitest";
import type { Data } from "../../../sim/engine/contract/history.ts";
import { Secrets } from "../../../sim/engine/text/secrets.ts";
import type { LiveCall } from "../../../sim/services/calls/live-call.ts";
import type { Effect } from "../../../sim/services/effects/effect.ts";
import type { Answer, Observation } from "../../../sim/services/trials/observation.ts";
import { Variation } from "../../../sim/services/trials/outcome.ts";
import { warningText } from "../../../sim/services/trials/races/finding.ts";
import { isWarning, judge } from "../../../sim/services/trials/races/verdict.ts";

type Row = Effect["row"];

const added = (table: string, row: Row): Effect => ({
  machine: "db",
  table,
  row,
  keyFields: ["id"],
  count: 1,
});
const removed = (table: string, row: Row): Effect => ({ ...added(table, row), count: -1 });
const changed = (before: Row, after: Row): Effect[] => [
  removed("items", { id: 1, ...before }),
  added("items", { id: 1, ...after }),
];

function answer(status: number, body: Data = {}, user = 1): Answer {
  const request = { id: "r1", client: "c1", atMs: 0, f: "POST /a", key: "k1", input: null, user };
  const isAccepted = status >= 200 && status < 400;
  return { request, operation: "A#1", input: null, status, isAccepted, output: body, body, tookMs: 10 };
}

const WRITE = { from: "clients", request: { access: { reads: [], writes: ["/a"] } } } as unknown as LiveCall;
const DEADLOCK = { from: "api", answer: { status: "40P01" } } as unknown as LiveCall;

function seen(
  answers: readonly (Answer | number)[],
  effects: readonly Effect[],
  more?: Partial<Observation>,
): Observation {
  return {
    order: { kind: "overlap", first: 0, at: 0 },
    answers: answers.map((each) => (typeof each === "number" ? answer(each) : each)),
    effects,
    reads: [],
    calls: [WRITE],
    crash: null,
    aliases: new Map(),
    isAsOrdered: true,
    ...more,
  };
}

interface Case {
  /** What both sequential orders give, or each of them. */
  readonly orders: readonly Observation[];
  readonly alone?: readonly Effect[];
  readonly untouched?: Observation;
  readonly privateTexts?: ReadonlyMap<number, ReadonlySet<unknown>>;
}

function verdictOn(
  observation: Observation,
  { orders, alone = [], untouched = seen([], []), privateTexts }: Case,
) {
  const outcomeOf = (each: Observation) => new Variation(() => true).outcomeOf(each);
  const race = outcomeOf(observation);
  const single = outcomeOf(seen([200], alone));
  const controls = {
    orders: orders.map(outcomeOf),
    parts: { alone: [single, single], untouched: outcomeOf(untouched) },
    privateTexts: privateTexts ?? null,
  };
  const verdict = judge(race, controls);
  if (verdict === null) return null;
  const text = warningText({ verdict, race, controls }, { labelOf: (f) => f, secrets: new Secrets() });
  return `${isWarning(verdict) ? "warning" : "failure"}: ${text}`;
}

const label = (id: number): Effect => added("labels", { id, name: "red" });
const invoice = (id: number, number: number): Effect => added("invoices", { id, number });
const numbered = (a: number, b: number): Observation =>
  seen([answer(200, { number: a }), answer(200, { number: b })], [invoice(1, a), invoice(2, b)]);
const shows = (body: Data): Partial<Observation> => ({ reads: [answer(200, body)] });
const noFolder = removed("folders", { id: 1 });
const renaming = changed({ name: "old" }, { name: "new" });

const onlyOne: Case = {
  orders: [seen([200, 409], [label(1)]), seen([409, 200], [label(1)])],
  alone: [label(1)],
};
const findsOrCreates: Case = { orders: [seen([200, 200], [label(1)])], alone: [label(1)] };
const counts: Case = { orders: [seen([200, 200], changed({ n: 0 }, { n: 2 }))] };

test.each<[string, Observation, Case]>([
  [
    "failure: Two POST /a both got 200. One after the other, the second gets 409.",
    seen([200, 200], [label(1), label(2)]),
    onlyOne,
  ],
  [
    "failure: Two POST /a both got 200, but an acknowledged change is lost.",
    seen([200, 200], changed({ n: 0 }, { n: 1 })),
    counts,
  ],
  [
    "failure: Two POST /a both got 200, and did twice what they do once when one follows the other.",
    seen([200, 200], [label(1), label(2)]),
    findsOrCreates,
  ],
  [
    "failure: Two POST /a both got the same number, 1. One after the other, each gets its own.",
    numbered(1, 1),
    { orders: [numbered(1, 2), numbered(2, 1)] },
  ],
  [
    "failure: Two POST /a both got 200, and left a row behind that neither order does.",
    seen([200, 200], [noFolder, added("files", { id: 1 })], shows([{ id: 1 }])),
    { orders: [seen([200, 200], [noFolder], shows([])), seen([404, 200], [noFolder], shows([]))] },
  ],
  [
    "failure: Two POST /a overlap, and reads still show the old state 35 s later.",
    seen([200, 200], renaming, shows({ name: "old" })),
    {
      orders: [seen([200, 200], renaming, shows({ name: "new" }))],
      untouched: seen([], [], shows({ name: "old" })),
    },
  ],
  [
    "failure: Two POST /a of different users overlap, and one user gets the data of the other.",
    seen([answer(200, ["second-note-7"]), answer(200, ["second-note-7"], 2)], []),
    {
      orders: [seen([answer(200, []), answer(200, ["second-note-7"], 2)], [])],
      privateTexts: new Map([[2, new Set(["second-note-7"])]]),
    },
  ],
  [
    "failure: Two POST /a deadlock in the database, and one got 500.",
    seen([200, 500], changed({ n: 0 }, { n: 1 }), { calls: [WRITE, DEADLOCK] }),
    counts,
  ],
  [
    "failure: Two POST /a block each other: one got no answer after 30 s.",
    seen([200, { ...answer(0), isTimedOut: true, tookMs: 30_000 }], []),
    counts,
  ],
  ["failure: Two POST /a overlap, and api ended", seen([200, 200], [], { crash: "api ended" }), counts],
  [
    "warning: Two POST /a overlap, and one got 500 without an effect. One after the other, neither does.",
    seen([200, 500], [label(1)]),
    onlyOne,
  ],
  [
    "warning: Two POST /a overlap, and one is refused but leaves a part of its effect.",
    seen([200, 409], [label(1), invoice(1, 1)]),
    onlyOne,
  ],
  [
    "warning: Two POST /a both got 200, and left invoices as neither order does.",
    seen([200, 200], [label(1), invoice(1, 1)]),
    findsOrCreates,
  ],
])("%s", (expected, race, given) => {
  expect(verdictOn(race, given)).toBe(expected);
});

test.each<[string, Observation, Case]>([
  ["it ends as one of the orders", seen([409, 200], [label(7)]), onlyOne],
  ["each gets its own number", numbered(2, 1), { orders: [numbered(1, 2), numbered(2, 1)] }],
  [
    "a conflict is refused without an effect",
    seen([200, 409], [label(1)]),
    { orders: [seen([200, 200], [label(1), label(2)])], alone: [label(1)] },
  ],
  [
    "the service has retried a deadlock",
    seen([200, 200], changed({ n: 0 }, { n: 2 }), { calls: [WRITE, DEADLOCK] }),
    counts,
  ],
  [
    "two deletions of one row are both accepted",
    seen([204, 204], [noFolder]),
    { orders: [seen([204, 404], [noFolder])] },
  ],
  ["a rate limit has answered", seen([200, 429], []), counts],
])("a race is sound if %s", (_, race, given) => {
  expect(verdictOn(race, given)).toBeNull();
});
