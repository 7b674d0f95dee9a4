import { expect, test } from "vitest";
import { createDraw } from "../../../sim/engine/kernel/draw.ts";
import { type AmountTally, mergeAmounts, typicalAmount } from "../../../sim/campaign/search/amounts.ts";
import type { CampaignDocument } from "../../../sim/campaign/search/document/document.ts";
import { shiftsIn } from "../../../sim/campaign/search/document/shifted.ts";
import { barOf } from "../../../sim/campaign/search/histogram.ts";
import { comparisonSection } from "../../../sim/campaign/report/campaign/comparison.ts";
import { plainStyle } from "../../../sim/campaign/report/text/style.ts";

const NAME = "message/store";

function tallyOf(amounts: readonly number[]): readonly AmountTally[] {
  return amounts
    .map((amount): readonly AmountTally[] => {
      const bar = barOf(amount, 8);
      return amount === 0 ? [] : [[NAME, bar, bar * bar]];
    })
    .reduce(mergeAmounts, [["total/events", 1, 1]]);
}

/** By scenario, how many messages each of its runs had. */
function report(scenarios: Readonly<Record<string, readonly number[]>>, first = 1): CampaignDocument {
  const rows = Object.entries(scenarios).map(([scenario, runs]) => ({
    scenario,
    policy: "abd",
    replication: 3,
    tally: { seedCount: runs.length, amounts: tallyOf(runs) },
  }));
  return { campaign: { seeds: { first, last: 100 } }, rows } as unknown as CampaignDocument;
}

/** Amounts of which each is up to twice another. */
function runs(seed: number, count: number, about: number): number[] {
  const draw = createDraw(seed).at("runs");
  return Array.from({ length: count }, (_, index) => draw.at(String(index)).int("amount", about, 2 * about));
}

test("a per-run count that doubled since the baseline is reported with typical values before and after", () => {
  const [shift, ...others] = shiftsIn(report({ calm: runs(1, 40, 200) }), report({ calm: runs(2, 40, 100) }));
  expect(others).toEqual([]);
  expect(shift).toMatchObject({ policy: "abd", name: NAME, scenario: "calm" });
  expect(shift!.before).toBeGreaterThan(130);
  expect(shift!.before).toBeLessThan(170);
  expect(shift!.now / shift!.before).toBeCloseTo(2, 0);
});

test("no metric is reported as changed when results differ from the baseline only by chance", () => {
  const scenarios = Array.from({ length: 1000 }, (_, index) => `s${index}`);
  const drawn = (first: number) =>
    report(Object.fromEntries(scenarios.map((name, index) => [name, runs(first + index, 5, 100)])));
  expect(shiftsIn(drawn(0), drawn(5000))).toEqual([]);
});

test("a slight rise of a metric across many scenarios is reported only if both reports used the same seeds", () => {
  const scenarios = Array.from({ length: 100 }, (_, index) => `s${index}`);
  const drawn = (first: number, about: number, seed = 1) =>
    report(Object.fromEntries(scenarios.map((name, index) => [name, runs(first + index, 8, about)])), seed);
  expect(shiftsIn(drawn(0, 125), drawn(5000, 100)).map(({ name }) => name)).toEqual([NAME]);
  expect(shiftsIn(drawn(0, 125), drawn(5000, 100, 2))).toEqual([]);
});

test("no metric is reported as changed if there is only one run, no shared scenario, or no baseline data", () => {
  expect(shiftsIn(report({ calm: [900] }), report({ calm: [100] }))).toEqual([]);
  expect(shiftsIn(report({ calm: runs(1, 40, 900) }), report({ busy: runs(1, 40, 100) }))).toEqual([]);
  const before = report({ calm: runs(1, 40, 100) });
  const rows = before.rows.map((row) => ({ ...row, tally: { ...row.tally, amounts: [] } }));
  expect(shiftsIn(report({ calm: runs(1, 40, 900) }), { ...before, rows })).toEqual([]);
});

test("a histogram bucket's typical value is its lower bound", () => {
  for (const amount of [0, 1, 7, 8, 64, 1024]) expect(typicalAmount(barOf(amount, 8))).toBe(amount);
});

test("the baseline comparison lists the clearest cost changes of each policy", () => {
  const shift = {
    policy: "abd",
    name: "total/bytes sent",
    scenario: "calm",
    before: 1234,
    now: 56_789,
    deviations: 9,
  };
  const shifts = [
    shift,
    ...Array.from({ length: 9 }, () => ({ ...shift, name: NAME, before: 0.25, now: 3 })),
  ];
  const comparison = { news: [], known: [], vanished: [], dropped: [], silenced: [], shifts };
  const lines = comparisonSection(comparison, { style: plainStyle, width: 120 }).items.flat();
  expect(lines.slice(0, 4)).toEqual([
    "",
    "Changed costs and counts per run:",
    "  abd: bytes sent: 57,000, before 1,200 (calm)",
    "  abd: message store: 3, before 0.25 (calm)",
  ]);
  expect(lines.at(-1)).toBe("  abd: and 2 more");
});
