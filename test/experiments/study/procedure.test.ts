/** The order in which a study spends its runs. */
import { expect, test } from "vitest";
import { plainPage } from "../../../sim/campaign/report/text/page.ts";
import { ratio } from "../../../sim/engine/check/measures/measure.ts";
import { firstTableLines, verdictLines } from "../../../sim/experiments/report/study/screen.ts";
import type { CellTask } from "../../../sim/experiments/study/cell.ts";
import type { StudyReport } from "../../../sim/experiments/study/explore.ts";
import { CRASH, reportOn, textOf } from "./given-figures.ts";

const LOSSES = { bounds: ["lost-writes = 0"], seeds: 5, confirmSeeds: 20 };
const NO_LOSS = { "lost-writes": ratio(0, 100) };
const isChecked = (seed: number, { checksFromSeed = 0 }: CellTask): boolean => seed >= checksFromSeed;

test("the first table comes after one seed without checks or further runs", async () => {
  const runs: string[] = [];
  let first: { report: StudyReport; runs: string[] } | undefined;
  const figuresOf = (seed: number, task: CellTask) => {
    const isPlain = !isChecked(seed, task) && task.skipped?.includes("lost-writes");
    runs.push(`${task.policy} ${seed} ${isPlain ? "plain" : "costly"}`);
    return NO_LOSS;
  };
  await reportOn(LOSSES, figuresOf, 10, { onFirstTable: (report) => (first = { report, runs: [...runs] }) });
  expect(first?.runs).toEqual(["abd 1 plain", "quorum 1 plain"]);
  const text = first && firstTableLines(first.report, { bounds: [], cost: "messages" }, plainPage).join("\n");
  expect(text).toMatch(/^abd +9\nquorum +5\nNot measured yet: lost-writes\.$/m);
});

test.each([
  ["only the recommended candidate's fresh seeds", LOSSES, { quorum: 20 }],
  [
    "three seeds of each candidate in a study that only measures",
    { seeds: 10, cost: undefined },
    { abd: 3, quorum: 3 },
  ],
  [
    "three seeds of each candidate if no fresh ones run",
    { ...LOSSES, confirmSeeds: 0 },
    { abd: 3, quorum: 3 },
  ],
])("%s check every guarantee", async (_, fields, expected) => {
  const counts: Record<string, number> = {};
  await reportOn(fields, (seed, task) => {
    if (isChecked(seed, task)) counts[task.policy] = (counts[task.policy] ?? 0) + 1;
    return NO_LOSS;
  });
  expect(counts).toEqual(expected);
});

test("further seeds go only to the condition in which a bound is open", async () => {
  const fields = { policies: ["abd"], faults: { none: [], crash: CRASH }, seeds: "5..1000" };
  const { rows } = await reportOn({ ...fields, bounds: ["availability >= 99.9%"] }, (_, { scenario }) => ({
    // 0.999^n falls below 2.5% at 3,688 requests, which is 37 seeds of 100.
    availability: scenario.faults.length === 0 ? ratio(9000, 9000) : ratio(100, 100),
  }));
  expect(rows.map(({ seeds = 5 }) => seeds)).toEqual([5, 40]);
});

// Two candidates make 2 plain runs, then 10 that measure lost writes, and then the winner's 20 fresh ones.
test.each([
  [3, "undecided", 'is undecided on "lost-writes = 0", because the study ended before it measured that'],
  [9, "choose quorum, provisionally", "Interrupted: these results are from the 3 seeds that finished"],
  [18, "choose quorum, provisionally", "has not been confirmed on fresh seeds"],
])("an interruption in run %d leaves the verdict: %s", async (stopAt, verdict, remark) => {
  const stop = new AbortController();
  let runCount = 0;
  const figuresOf = () => {
    if (++runCount === stopAt) stop.abort();
    return NO_LOSS;
  };
  const report = await reportOn(LOSSES, figuresOf, 10, { signal: stop.signal });
  expect(verdictLines(report, { file: "s.yaml" }, plainPage).join(" ")).toContain(
    `Verdict: ${verdict}. It was interrupted`,
  );
  expect(textOf(report)).toContain(remark);
});

test("one seed before an interruption decides neither a bound nor a ranking", async () => {
  const searchWith = async (bound: string) => {
    const stop = new AbortController();
    const options = { signal: stop.signal, onFirstTable: () => stop.abort() };
    const report = await reportOn(
      { bounds: [bound] },
      () => ({ availability: ratio(9000, 9000) }),
      10,
      options,
    );
    expect(report).toMatchObject({ seeds: 1, isInterrupted: true });
    expect(textOf(report)).not.toContain("NaN");
    return report.search;
  };
  expect((await searchWith("messages < 7"))?.candidates.map(({ bounds }) => bounds[0]?.verdict)).toEqual([
    "undecided",
    "undecided",
  ]);
  expect((await searchWith("availability > 90%"))?.recommended).toEqual(["quorum", "abd"]);
});
