import { expect, test } from "vitest";
import { tallyDifferences } from "../../../sim/experiments/compare/compare-all.ts";
import type { Operation } from "../../../sim/engine/contract/history.ts";
import type { Job } from "../../../sim/engine/registry/job.ts";
import { renderCompared } from "../../../sim/experiments/report/compared-table.ts";
import { plainPage } from "../../../sim/campaign/report/text/page.ts";

const job = { scenario: { name: "calm" }, policy: "abd" } as unknown as Job;
const before: Operation = {
  id: "c1#1",
  client: "c1",
  machine: "n1",
  key: "k1",
  kind: "get",
  value: "v1",
  ttlMs: null,
  callUs: 10_000,
  returnUs: 20_000,
  deadlineUs: 1_000_000,
  result: "ok",
  error: null,
};
const options = { commandOf: (_job: Job, seed: number) => `compare --seeds ${seed}`, isPartial: false };

test("the build comparison lists differing rows, with an example of both responses", () => {
  const now: Operation = { ...before, value: null, result: "fail", error: "unavailable" };
  const rows = tallyDifferences(
    [job],
    [
      { job, seed: 1, difference: null },
      { job, seed: 2, difference: { kind: "answers", before, now } },
    ],
  );
  expect(renderCompared(rows, options, plainPage)).toEqual([
    "scenario  policy  seeds  checks  answers  times  inside",
    "calm      abd         2       -        1      -       -",
    "",
    "answers  clients got different responses",
    "",
    "calm, abd, seed 2",
    "  c1 reads k1 through n1, at 10.000 ms",
    "  before: finds v1; now: refused (unavailable)",
    "  compare --seeds 2",
    "",
    "DIFFERENT: 1 of 2 runs",
  ]);
});

test("the build comparison shows both times for a later response, and one line for identical builds", () => {
  const later = { kind: "times", before, now: { ...before, returnUs: 30_000 } } as const;
  const rows = tallyDifferences([job], [{ job, seed: 3, difference: later }]);
  expect(renderCompared(rows, { ...options, isPartial: true }, plainPage)).toEqual(
    expect.arrayContaining([
      "  before: answered at 20.000 ms; now: answered at 30.000 ms",
      "DIFFERENT: 1 of 1 run; interrupted",
    ]),
  );
  const same = tallyDifferences([job], [{ job, seed: 3, difference: null }]);
  expect(renderCompared(same, options, plainPage)).toEqual(["SAME: both builds did the same in 1 run"]);
});

test("a build comparison interrupted before the first run gives no verdict", () => {
  const rows = tallyDifferences([job], []);
  expect(renderCompared(rows, { ...options, isPartial: true }, plainPage)).toEqual([
    "Nothing was compared; interrupted",
  ]);
});
