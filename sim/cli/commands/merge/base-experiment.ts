/**
 * Runs the same jobs on the change and on its base commit, for `merge --base`. This file only collects the
 * runs. `judge-failure.ts` interprets them, and decides when there are enough.
 */
import { existsSync, rmSync } from "node:fs";
import { resolve } from "node:path";
import { subjectFlags } from "../../../campaign/report/text/command-line.ts";
import { type JudgedFailure, judgeFailures } from "../../../campaign/search/document/baseline.ts";
import type { CampaignDocument, DocumentRow } from "../../../campaign/search/document/document.ts";
import { jobName } from "../../../campaign/search/document/paired-rows.ts";
import { nextRoundSize, unsettledFailures } from "../../../campaign/search/document/rounds.ts";
import { noExtraRuns, type ExtraRuns } from "../../../campaign/search/document/samples.ts";
import { trialCountsOf } from "../../../campaign/trials/trial-tally.ts";
import { groupBy, sumOf } from "../../../engine/kernel/collections.ts";
import { countSeeds, overridesOf, type SeedRange } from "../../../engine/registry/job.ts";
import {
  baseCheckout,
  runCampaignIn,
  runCommandIn,
  jobFlags,
  copyMachineFileToBase,
  ownCheckout,
  scenarioWord,
  TIMED_OUT,
  type ComparedCheckout,
} from "../../ci/base-checkout.ts";
import type { CliContext } from "../../context.ts";
import { baseScenario } from "../../ci/base-scenario.ts";
import { startPlanProcess } from "../../ci/plan-process.ts";
import { sharedPackageProblem } from "../../ci/shared-packages.ts";
import { drawFromFile } from "../../load-replayable.ts";
import { UsageError } from "../../usage-error.ts";
import { examineSuspect } from "./examine-suspect.ts";
import { isServiceFile } from "../../plugin/registered.ts";

export interface ExperimentOptions {
  readonly cwd: string;
  readonly process: CliContext["process"];
  /** The root folder of the base commit's checkout, which must already be installed and built. */
  readonly base: string;
  readonly baseline: CampaignDocument | null;
  /**
   * The campaign's seed range, without the extra seeds that its open-ended search for failures (`hunt`) ran.
   */
  readonly seeds: SeedRange;
  readonly budgetMs: number;
}

/**
 * The base commit's first runs get this long even if the budget is used up. Without them, every failure would
 * count as new.
 */
const FIRST_RUNS_MS = 15_000;
/** The approximate startup time of a command. */
const COMMAND_MS_MIN = 1000;

interface Session extends Omit<ExperimentOptions, "base"> {
  readonly document: CampaignDocument;
  readonly experiment: ExtraRuns;
  readonly base: ComparedCheckout;
  /**
   * For each report row, the scenario name or path to run on the base commit. Rows that the base cannot run
   * have no entry.
   */
  readonly baseWords: Map<DocumentRow, string>;
  leftMs(): number;
}

export async function compareWithBase(
  document: CampaignDocument,
  options: ExperimentOptions,
): Promise<ExtraRuns> {
  const { cwd, baseline, budgetMs } = options;
  if (!existsSync(resolve(cwd, options.base)))
    throw new UsageError(`--base ${options.base}: no such folder; expected a checkout`);
  const endMs = performance.now() + budgetMs;
  const found = baseCheckout(cwd, options.base);
  const lent = [...new Set(document.rows.flatMap(({ system }) => system ?? []))]
    .filter((file) => isServiceFile(file) && !existsSync(resolve(found.folder, file)))
    .flatMap((file) => copyMachineFileToBase(file, cwd, found));
  // If the base commit has neither the file that describes the service nor cache-sim, run it with this
  // checkout's cache-sim. A single change usually adds both.
  const base = lent.length > 0 && found.bin === undefined ? ownCheckout(found.folder) : found;
  const session: Session = {
    ...options,
    document,
    base,
    baseWords: new Map(),
    experiment: noExtraRuns(),
    leftMs: () => endMs - performance.now(),
  };
  try {
    const shared = sharedPackageProblem(cwd, options.base);
    for (const row of document.rows) {
      const { word, created, obstacle = shared } = baseScenario(row, cwd, base.folder);
      if (created !== undefined) lent.push(created);
      if (obstacle === undefined) session.baseWords.set(row, word);
      else session.experiment.obstacles.set(jobName(row), obstacle);
    }
    const unexcused = failuresIn(session).filter(
      ({ verdict, needsRuns }) => verdict !== "known" || needsRuns,
    );
    const doubtful = rowsOf(session, unexcused);
    await repeatCampaign(session, doubtful, FIRST_RUNS_MS);
    // Also rerun the known failures. The baseline report may be older than the base commit, and excuse a bug
    // that has since been fixed.
    const excused = rowsOf(session, failuresIn(session)).filter((row) => !doubtful.includes(row));
    await repeatCampaign(session, excused, COMMAND_MS_MIN);
    await replayFailingSeeds(session);
    await addSeeds(session);
    // Allow twice the missing time, because rounds grow by doubling and are planned to leave time to spare.
    session.experiment.decidingBudgetMs = budgetMs - Math.min(0, session.leftMs()) + 2 * lackingMs(session);
    // Without a baseline report, also run the jobs that had no failures on the base commit. That reveals
    // dropped guarantees, lost coverage and changed costs.
    const others = document.rows.filter((row) => !doubtful.includes(row));
    if (baseline === null) await repeatCampaign(session, others, 0);
    return session.experiment;
  } finally {
    for (const path of lent) rmSync(path, { recursive: true, force: true });
  }
}

const isOfTrials = ({ tally }: DocumentRow): boolean => trialCountsOf(tally) !== undefined;

function failuresIn({ document, baseline, experiment }: Session): JudgedFailure[] {
  return judgeFailures(document, baseline, experiment).filter(
    ({ failure }) => failure.kind !== "untested" && !experiment.obstacles.has(jobName(failure)),
  );
}

function rowsOf({ document }: Session, failures: readonly JudgedFailure[]): DocumentRow[] {
  const jobs = new Set(failures.map(({ failure }) => jobName(failure)));
  return document.rows.filter((row) => jobs.has(jobName(row)));
}

type Batch = readonly [DocumentRow, ...DocumentRow[]];

function batchesOf({ cwd }: Session, rows: readonly DocumentRow[]): Batch[] {
  return [...groupBy(rows, (row) => JSON.stringify([isOfTrials(row), jobFlags(row, cwd)])).values()];
}

async function repeatCampaign(
  session: Session,
  rows: readonly DocumentRow[],
  floorMs: number,
): Promise<void> {
  const { base, cwd, seeds, experiment } = session;
  const batches = batchesOf(
    session,
    rows.filter((row) => session.baseWords.has(row)),
  );
  for (const [index, batch] of batches.entries()) {
    const [row] = batch;
    // Divide the remaining time equally among the remaining batches. If the batch runs random seeds rather
    // than pairs of requests, set aside one extra portion for the later steps of the comparison.
    const shares = batches.length - index + (floorMs > 0 && !isOfTrials(row) ? 1 : 0);
    const shareMs = (): number => Math.max(floorMs, session.leftMs() / shares);
    if (shareMs() < COMMAND_MS_MIN) continue;
    // Let the base examine the service's requests first, and cache the result. Under a time budget, `run`
    // would skip some of them.
    if (row.system !== undefined && isServiceFile(row.system))
      await runCommandIn(
        base,
        ["plan", scenarioWord(row, cwd), ...subjectFlags(row), "--seed", "1"],
        shareMs(),
      );
    const count = Math.min(countSeeds(seeds), Math.max(1, ...batch.map(({ tally }) => tally.seedCount)));
    const firstSeeds = { first: seeds.first, last: seeds.first + count - 1 };
    experiment.repeated.push(...(await runBatch(session, base, batch, firstSeeds, shareMs())));
  }
}

/**
 * Runs each failing seed on the base commit, because a rare failure is most likely to recur with the seed
 * that found it.
 */
async function replayFailingSeeds(session: Session): Promise<void> {
  const { base, document, seeds, experiment } = session;
  const tried = new Set<string>();
  const keyOf = ({ failure }: JudgedFailure): string => `${jobName(failure)} ${failure.seed}`;
  const wasRepeated = ({ failure }: JudgedFailure): boolean =>
    experiment.repeated.some(
      (row) =>
        jobName(row) === jobName(failure) &&
        row.isComplete &&
        failure.seed >= seeds.first &&
        failure.seed < seeds.first + row.tally.seedCount,
    );
  while (session.leftMs() >= COMMAND_MS_MIN) {
    const next = failuresIn(session).find(
      (each) => each.verdict === "absent" && each.needsRuns && !tried.has(keyOf(each)) && !wasRepeated(each),
    );
    if (next === undefined) return;
    tried.add(keyOf(next));
    const { seed } = next.failure;
    const row = document.rows.find((each) => jobName(each) === jobName(next.failure)) as DocumentRow;
    experiment.replayed.push(
      ...(await runBatch(session, base, [row], { first: seed, last: seed }, session.leftMs())),
    );
  }
}

/**
 * Runs new seeds on both commits until their failure rates are clearly alike or clearly different. Comparing
 * single seeds is not enough, because a code change alters what a seed does.
 */
async function addSeeds(session: Session): Promise<void> {
  const { base, cwd, document, experiment } = session;
  let first = Math.max(document.campaign.seeds.last, session.seeds.last) + 1;
  const sizes: number[] = [];
  // The ratio of the last round's actual duration to the estimate from the campaign's timings.
  let slowdown = 1;
  for (;;) {
    await examineSuspects(session);
    const rows = rowsOf(session, unsettledFailures(failuresIn(session)));
    const [leftMs, pairMs] = [session.leftMs(), 2 * msPerSeed(document, rows)];
    const count = nextRoundSize(sizes, leftMs / (slowdown * pairMs));
    if (rows.length === 0 || count === 0) return;
    const batches = batchesOf(session, rows);
    for (const [index, batch] of batches.entries()) {
      const shareMs = session.leftMs() / (batches.length - index) / 2;
      if (shareMs < COMMAND_MS_MIN) return;
      const seeds = { first, last: first + count - 1 };
      experiment.added.before.push(...(await runBatch(session, base, batch, seeds, shareMs)));
      experiment.added.now.push(...(await runBatch(session, ownCheckout(cwd), batch, seeds, shareMs)));
    }
    slowdown = (leftMs - session.leftMs()) / (count * pairMs);
    sizes.push(count);
    first += count;
  }
}

async function examineSuspects(session: Session): Promise<void> {
  const { base, cwd, document, experiment } = session;
  while (session.leftMs() >= COMMAND_MS_MIN) {
    const next = unsettledFailures(failuresIn(session)).find((each) => each.suspectSeed !== undefined);
    if (next?.suspectSeed === undefined) return;
    const [job, invariant, seed] = [jobName(next.failure), next.failure.name, next.suspectSeed];
    const row = document.rows.find((each) => jobName(each) === job) as DocumentRow;
    const flags = { ...overridesOf(row), policy: row.policy, release: Object.entries(row.releases ?? {}) };
    const suspect = await drawFromFile(
      scenarioWord(row, cwd),
      { ...flags, seed, invariant },
      session.process,
    );
    const done = new AbortController();
    const timer = setTimeout(() => done.abort(), session.leftMs());
    const sides = {
      base: startPlanProcess(base, done.signal),
      change: startPlanProcess(ownCheckout(cwd), done.signal),
    };
    const proof = await examineSuspect(suspect, invariant, sides, session.leftMs()).finally(() => {
      clearTimeout(timer);
      done.abort();
    });
    // An examination that the time budget cut short has not cleared its suspect.
    if (proof !== null || session.leftMs() >= COMMAND_MS_MIN)
      experiment.examined.push({ job, invariant, seed, proof });
  }
}

/** Estimates how long both commits would need for the runs that an undecided comparison lacks. */
function lackingMs(session: Session): number {
  return sumOf([...groupBy(failuresIn(session), ({ failure }) => jobName(failure))], ([job, judged]) => {
    const rows = session.document.rows.filter((row) => jobName(row) === job);
    return 2 * msPerSeed(session.document, rows) * Math.max(...judged.map((each) => each.runsLacking ?? 0));
  });
}

/** How long the campaign took to run one seed of each of these rows. */
function msPerSeed({ rows: all, timings }: CampaignDocument, rows: readonly DocumentRow[]): number {
  const busyMs = sumOf(rows, (row) => (timings.busyMs[all.indexOf(row)] ?? 0) / row.tally.seedCount);
  return Math.max(1, busyMs / Math.max(1, timings.workers));
}

/**
 * Runs a batch of jobs in one checkout, and returns the report rows of those that ran. For each job that the
 * command rejects, records the reason in `experiment.obstacles`.
 */
async function runBatch(
  session: Session,
  side: ComparedCheckout,
  batch: Batch,
  seeds: SeedRange,
  budgetMs: number,
): Promise<DocumentRow[]> {
  const { cwd, document, experiment } = session;
  const wordOf = (row: DocumentRow): string =>
    (side === session.base ? session.baseWords.get(row) : undefined) ?? scenarioWord(row, cwd);
  const words = [
    ...batch.map(wordOf),
    ...jobFlags(batch[0], cwd),
    // In a scenario that tests pairs of requests, a seed is the index of a pair. The base commit may have
    // different pairs, so pass it no seeds.
    ...(isOfTrials(batch[0]) ? [] : ["--seeds", `${seeds.first}..${seeds.last}`]),
    ...(document.campaign.isStrict ? ["--strict"] : []),
    ...(document.timings.workers === 1 ? ["--workers", "1"] : []),
  ];
  const report = await runCampaignIn(side, words, budgetMs);
  if (typeof report === "string" ? report === TIMED_OUT : !report.isComplete)
    for (const row of batch) experiment.cutShort.add(jobName(row));
  if (report === TIMED_OUT) return [];
  if (typeof report !== "string") return report.rows.filter(({ tally }) => tally.seedCount > 0);
  // The command failed. Find the scenarios that its error message names, because an older version may reject
  // one scenario and still be able to run the others.
  const named = batch.filter(
    (row) => report.includes(`"${row.scenario}"`) || report.startsWith(resolve(cwd, wordOf(row))),
  );
  const rejected = named.length > 0 ? named : batch;
  for (const row of rejected)
    experiment.obstacles.set(
      jobName(row),
      `${side === session.base ? "the base" : "this checkout"} could not run it: ${report}`,
    );
  const [next, ...rest] = batch.filter((row) => !rejected.includes(row));
  return next === undefined ? [] : runBatch(session, side, [next, ...rest], seeds, budgetMs);
}
