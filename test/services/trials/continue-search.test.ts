/** A command continues the search that an earlier one left unfinished. */
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { BatchResult, BatchTask } from "../../../sim/campaign/search/batch-task.ts";
import type { CampaignReport } from "../../../sim/campaign/search/ledger.ts";
import { emptyTally } from "../../../sim/campaign/search/tally.ts";
import { forgetFinishedSearches, withSearchIds } from "../../../sim/services/plugin/run/search-ids.ts";
import type { Job } from "../../../sim/engine/registry/job.ts";
import { cachedResult } from "../../../sim/services/nodejs/files/cached-result.ts";
import { forgetInputs, readInput } from "../../../sim/services/nodejs/files/inputs.ts";
import { continuing } from "../../../sim/services/search/continue-search.ts";
import type { TrialSubject } from "../../../sim/services/trials/trial-catalog.ts";
import { defined } from "../../support/defined.ts";
import { folderWith } from "../../support/small-study.ts";

const jobOf = (policy: string, name: string) =>
  ({ policy, scenario: { name }, trials: { scenario: name, pairs: [] } }) as unknown as Job;

test.each([
  ["time", [true, false], true],
  ["signal", [false], true],
  ["time", [true, true], false],
  ["failures", [false], false],
  [null, [true, true], false],
])(
  "after a stop for %s with the complete searches %j, the next command continues: %s",
  (stoppedBy, ends, goesOn) => {
    const policy = randomUUID();
    const jobs = [jobOf(policy, "races"), jobOf(policy, "partial-failures")];
    const ids = () => withSearchIds(jobs).map(({ trials }) => defined(trials?.searchId));
    const before = ids();
    const rows = ends.map((isComplete, at) => ({ scenario: jobs[at]?.scenario.name, policy, isComplete }));
    forgetFinishedSearches(jobs, { rows, stoppedBy } as unknown as CampaignReport);
    expect(ids().map((id, at) => id === before[at])).toEqual([goesOn, goesOn]);
  },
);

test("a batch reuses the pairs that were settled before a stop, until a file that it read changes", async () => {
  const file = join(folderWith(""), "api.js");
  const [job] = withSearchIds([jobOf(randomUUID(), "partial-failures")]);
  const task = { job, seeds: { first: 1, last: 16 }, isStrict: false } as BatchTask;
  const subject = { system: { trials: { cached: cachedResult } } } as unknown as TrialSubject;
  const resultOf = (seedCount: number): BatchResult => ({
    tally: { ...emptyTally, seedCount },
    busyMs: 1,
    failedSeeds: [],
  });
  async function command(triedCount: number, settledCount: number) {
    forgetInputs();
    const { tally, isReused = false } = await continuing(task, subject, () => {
      readInput(file);
      return Promise.resolve({ result: resultOf(triedCount), settled: resultOf(settledCount) });
    });
    return [tally.seedCount, isReused];
  }
  writeFileSync(file, "before");
  expect(await command(1, 0)).toEqual([1, false]);
  expect(await command(5, 4)).toEqual([5, false]);
  expect(await command(16, 16)).toEqual([4, true]);
  writeFileSync(file, "after");
  expect(await command(16, 16)).toEqual([16, false]);
});
