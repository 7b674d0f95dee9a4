/** What the finding of a race shows of its calls and its harm, on data. */
import { expect, test } from "vitest";
import type { Call } from "../../../sim/engine/contract/call.ts";
import { Secrets } from "../../../sim/engine/text/secrets.ts";
import { finishCalls } from "../../../sim/services/calls/live-call.ts";
import type { Observation } from "../../../sim/services/trials/observation.ts";
import { Variation } from "../../../sim/services/trials/outcome.ts";
import { harmOf } from "../../../sim/services/trials/races/harm.ts";
import { inShort } from "../../../sim/services/trials/races/story.ts";
import { judge, type Suspect } from "../../../sim/services/trials/races/verdict.ts";
import { stepLines } from "../../../sim/services/trials/steps.ts";
import { added, answer, call, seen } from "./race-data.ts";

function stepOf(statement: string, row: object, fields: string[]): string | undefined {
  const live = call("A#1", statement, { body: JSON.stringify(row) });
  const calls = finishCalls([{ ...live, request: { ...live.request, body: statement } }], new Secrets());
  return stepLines([inShort(calls[0] as Call, fields)], () => "A")[0];
}

function harmIn(observation: Observation, order: Observation): string[] {
  const outcomeOf = (each: Observation) => new Variation(() => true).outcomeOf(each);
  const race = outcomeOf(observation);
  const controls = { orders: [outcomeOf(order)], parts: null, privateTexts: null };
  const suspect = { verdict: judge(race, controls), race, controls } as Suspect;
  return harmOf(suspect, { labelOf: (f) => `POST /${f}`, secrets: new Secrets() });
}

test("a query with many columns shows its table and its condition", () => {
  const columns = Array.from({ length: 30 }, (_, at) => `Z.c${at} AS Z_c${at}`).join(", ");
  expect(stepOf(`SELECT ${columns} FROM zork Z WHERE Z.id = 7`, {}, [])).toContain(
    "select … from zork Z WHERE Z.id = 7 →",
  );
});

test.each([
  [{ Zork_id: 1, Zork_blip: 5, Zork_old_blip: 4 }, '→ {"blip":5,…}'],
  [{ id: 1, blip: 5, old_blip: 4 }, '→ {"blip":5,…}'],
])("a read of %o shows the field that was damaged", (row, shown) => {
  expect(stepOf("SELECT * FROM zork", row, ["blip"])).toContain(shown);
});

const [one, two] = [added("zork", { id: 1 }), added("zork", { id: 2 })];

test("a table keeps its name if an operation has the same", () => {
  expect(harmIn(seen([201, 201], [one, two]), seen([201, answer(409, { taken: true })], [one]))).toEqual([
    "zork has 2 new rows; one after the other it has 1.",
    'The second should have got 409 {"taken":true}.',
  ]);
});

test("a 5xx is not called the answer that was due", () => {
  expect(harmIn(seen([201, 201], [one, two]), seen([201, answer(500, "oops")], [one]))).toEqual([
    "zork has 2 new rows; one after the other it has 1.",
  ]);
});
