// This comes first, because mutants may loop while the others load.
import { beginRun } from "./limited.ts";
import { basename } from "node:path";
import { loadRegressions } from "../../sim/cli/commands/run-regressions.ts";
import { registry } from "../../sim/cli/known.ts";
import { expectedViolations, rowFindings } from "../../sim/campaign/findings.ts";
import { type JobTally, tallyError, tallyOutcome } from "../../sim/campaign/tally.ts";
import { createSchedule, sameSeeds } from "../../sim/campaign/schedule.ts";
import { compileLess } from "../../sim/cli/compile-less.ts";
import type { Job } from "../../sim/registry/job.ts";
import { expectationsFor } from "../../sim/check/measures/expectations.ts";
import type { Violation } from "../../sim/contract/invariant.ts";
import { holdGuards } from "../../sim/kernel/guards.ts";
import { optionsFor, planOf } from "../../sim/registry/registry.ts";
import { replayRegression } from "../../sim/regressions/regressions.ts";
import { runToItsEnd } from "../../sim/trace/determinism.ts";
import { jobs } from "./rows.ts";
import type { HuntRun, HuntStep, HuntTask } from "./steps.ts";
import { asked } from "./switch.ts";

// A process that hunts the mutant that is switched on in it.

compileLess();

const isExpected = expectedViolations(registry, false);

const processorMs = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
};

const jobOf = (row: number): Job => jobs[row] as Job;

/** A run, with what occurred in it. */
type Done = HuntStep & { readonly tally: JobTally };

function tell(step: HuntStep & Partial<Done>): void {
  process.send?.({ ...step, tally: undefined });
}

/** Runs one seed of a row, and judges it as a campaign does. */
async function step(row: number, seed: number): Promise<Done> {
  beginRun();
  const job = jobOf(row);
  const { scenario, policy } = job;
  const { replication } = scenario.cluster;
  const startedMs = processorMs();
  const plan = planOf(registry, job, seed);
  const ending = await runToItsEnd(plan, optionsFor(registry, plan));
  const isFailure = ({ invariant, endedBy }: Violation): boolean =>
    !isExpected(policy, invariant, replication, endedBy !== undefined);
  const expected = scenario.expect.length === 0 ? [] : expectationsFor(scenario, policy);
  const tally =
    ending.error === null
      ? tallyOutcome(seed, ending.outcome, isFailure, expected)
      : tallyError(seed, ending.error.name, ending.error.message);
  const result = { scenario: scenario.name, policy, replication, tally, isComplete: false };
  const finding = rowFindings(result, isExpected).find((each) => !each.isExpected);
  const totalMs = processorMs();
  return {
    row,
    scenario: scenario.name,
    policy,
    seed,
    foundBy: finding?.name ?? null,
    fingerprint: JSON.stringify(ending.fingerprint ?? `${ending.error.name} ${ending.error.message}`),
    tally,
    ms: totalMs - startedMs,
    totalMs,
    asked: [...asked],
  };
}

async function repeat(runs: readonly HuntRun[]): Promise<void> {
  for (const { row, seed } of runs) tell(await step(row, seed));
}

/** How often each row runs in a survey. */
const SEEDS = 8;
/** Its runs differ in what they use, so a few seeds say little about it. */
const VARIED = "small-worlds";
const VARIED_SEEDS = 60;

/** Runs each row, to see which code it reaches. */
async function survey({ scenarios, seeds }: Extract<HuntTask, { type: "survey" }>): Promise<void> {
  const atStart = [...asked];
  for (const [row, { scenario }] of jobs.entries()) {
    if (scenarios !== undefined && !scenarios.includes(scenario.name)) continue;
    const last = seeds ?? (scenario.name === VARIED ? VARIED_SEEDS : SEEDS);
    for (let seed = 1; seed <= last; seed++) {
      asked.clear();
      for (const mutant of atStart) asked.add(mutant);
      tell(await step(row, seed));
    }
  }
}

/** Replays the plans that are kept, as each campaign does first. Returns whether one has another result than expected. */
async function replayKept(): Promise<boolean> {
  for (const { file, plan, registry: own } of await loadRegressions(["scenarios/regressions"])) {
    beginRun();
    const startedMs = processorMs();
    const result = await replayRegression(plan, own).catch(() => null);
    if (result?.isAsExpected === true) continue;
    const [totalMs, scenario] = [processorMs(), `regression ${basename(file, ".json")}`];
    const { policy, seed } = plan;
    const foundBy = plan.regression.invariant;
    const run = {
      row: -1,
      scenario,
      policy,
      seed,
      foundBy,
      fingerprint: "",
      ms: totalMs - startedMs,
      totalMs,
    };
    tell({ ...run, asked: [...asked] });
    return true;
  }
  return false;
}

/** Rows have seeds of their own, as in `cache-sim hunt`. These are the same each time, so that runs can be compared. */
const SEEDS_PER_ROW = 10_000;

/** The rows share the time as in `cache-sim hunt`, which does not know where the defect is. */
async function hunt(rows: readonly number[], limitMs: number): Promise<void> {
  if (await replayKept()) return;
  const take = sameSeeds({ first: 1, last: SEEDS_PER_ROW });
  const schedule = createSchedule(
    rows.map((row) => ({ weight: jobOf(row).scenario.weight })),
    (_count, index) => take(1, index),
  );
  for (let batch = schedule.next().value; batch !== undefined; batch = schedule.next().value) {
    const { jobIndex, seeds } = batch;
    const row = rows[jobIndex] as number;
    asked.clear();
    const done = await step(row, row * SEEDS_PER_ROW + seeds.first);
    schedule.add(jobIndex, { seeds, tally: done.tally, busyMs: done.ms, failedSeeds: [] });
    tell(done);
    if (done.foundBy !== null || done.totalMs >= limitMs) return;
  }
}

process.once("disconnect", () => process.exit());
process.once("message", (task: HuntTask) => void workOf(task).then(() => process.disconnect()));

async function workOf(task: HuntTask): Promise<void> {
  // The guards are held for all runs, because each run takes only a few milliseconds.
  holdGuards();
  if (task.type === "repeat") return repeat(task.runs);
  if (task.type === "survey") return survey(task);
  return hunt(task.rows === "all" ? [...jobs.keys()] : task.rows, task.limitMs);
}
