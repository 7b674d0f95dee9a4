/** Which race search a report shows if the first stage had surveyed only some of the routes. */
import { EventEmitter } from "node:events";
import { expect, test } from "vitest";
import { emptyTally } from "../../../sim/campaign/search/tally.ts";
import {
  searchInStages,
  type Stage,
  type StageResult,
} from "../../../sim/services/plugin/run/search-in-stages.ts";
import { startBudget } from "../../../sim/cli/commands/run/search/time-budget.ts";
import { catchInterrupt } from "../../../sim/cli/interrupt.ts";

const signals = () => new EventEmitter() as NodeJS.Process;

interface Found {
  readonly pairs: number;
  readonly violations?: readonly string[];
  readonly warnings?: readonly string[];
  readonly isComplete?: boolean;
  readonly failure?: string;
}

const problemsOf = (causes: readonly string[] = []) =>
  causes.map((cause) => ({ name: "race", shape: [cause] }));

/** @returns the files of the reported jobs, and the number of pairs in the first row */
async function reported(early: Found, late: Found) {
  const jobOf = (file: string, scenario: string, failure?: string) => ({
    file,
    policy: "a.sim.ts",
    trials: { scenario, pairs: [], failure },
  });
  const whole = {
    jobs: [jobOf("late", "races", late.failure), jobOf("faults", "partial-failures", late.failure)],
  };
  const job = jobOf("early", "races");
  const first = { jobs: [job], next: () => Promise.resolve(whole) } as unknown as Stage;
  function search(stage: Stage, begun?: StageResult): Promise<StageResult> {
    const own = stage.jobs[0]?.file === "early" ? early : late;
    const [violations, warnings] = [problemsOf(own.violations), problemsOf(own.warnings)];
    const tally = { ...emptyTally, violations, warnings, races: { pairs: own.pairs } };
    const report = { rows: [{ tally, isComplete: own.isComplete === true }], timings: { rows: [{}] } };
    return Promise.resolve({
      campaign: stage,
      report,
      goesOn: begun === undefined,
    } as unknown as StageResult);
  }
  const ran = await searchInStages(first, startBudget(60_000), search, () => catchInterrupt(signals()));
  return [ran.campaign.jobs.map(({ file }) => file).join(), ran.report.rows[0]?.tally.races?.pairs];
}

test.each<[string, Found, Found, "early" | "late"]>([
  ["is complete", { pairs: 3, violations: ["a"] }, { pairs: 2, isComplete: true }, "late"],
  ["has tried more pairs", { pairs: 3 }, { pairs: 4 }, "late"],
  ["has tried no pair", { pairs: 3 }, { pairs: 0 }, "early"],
  ["has not reached a failure of the first", { pairs: 3, violations: ["a"] }, { pairs: 9 }, "early"],
  ["has not reached a warning of the first", { pairs: 3, warnings: ["a"] }, { pairs: 9 }, "early"],
  ["has the only failure", { pairs: 3, warnings: ["a"] }, { pairs: 1, violations: ["b"] }, "late"],
])(
  "a two-stage search reports whichever stage found more, when the second stage %s",
  async (_, early, late, shown) => {
    expect(await reported(early, late)).toEqual([`${shown},faults`, { early, late }[shown].pairs]);
  },
);

test("the first stage's search results are reported without an error if probing more routes runs out of time", async () => {
  expect(await reported({ pairs: 3 }, { pairs: 0, failure: "had not ended" })).toEqual(["early", 3]);
});

test("SIGTERM between the stages stops the survey, and reports the first stage as interrupted", async () => {
  const source = signals();
  const next = (signal: AbortSignal): Promise<never> => {
    source.emit("SIGTERM");
    return Promise.reject(signal.reason as Error);
  };
  const rows = [{ tally: { ...emptyTally, violations: problemsOf(["a"]) } }];
  const early = { report: { rows, stoppedBy: "time" }, exitCode: null, goesOn: true };
  const ran = await searchInStages(
    { jobs: [], next } as unknown as Stage,
    startBudget(),
    () => Promise.resolve(early as unknown as StageResult),
    () => catchInterrupt(source),
  );
  expect(ran).toMatchObject({ exitCode: 143, report: { rows, stoppedBy: "signal" } });
  expect(source.listenerCount("SIGTERM")).toBe(0);
});
