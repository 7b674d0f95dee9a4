import { basename, join, resolve } from "node:path";
import { useReportFolder } from "../../../engine/files/report-folders.ts";
import {
  findingNextLines,
  renderCampaign,
  type TerminalOptions,
} from "../../../campaign/report/campaign/terminal.ts";
import { commandLine } from "../../../campaign/report/text/command-line.ts";
import { type Page, plainPage } from "../../../campaign/report/text/page.ts";
import { nextLines, SCREEN } from "../../../campaign/report/text/screen.ts";
import { counted, span } from "../../../campaign/report/text/units.ts";
import { visible } from "../../../campaign/report/text/visible.ts";
import { campaignSummary } from "../../../campaign/report/campaign/findings.ts";
import { isFailure, isOutOfTime } from "../../../campaign/report/campaign/verdict.ts";
import { rowFindings } from "../../../campaign/search/findings.ts";
import { type CampaignReport, rowOf } from "../../../campaign/search/ledger.ts";
import type { JobTally } from "../../../campaign/search/tally.ts";
import type { WorkerPool } from "../../../campaign/search/worker-pool.ts";
import { expectedViolations } from "../../../engine/registry/expected-violations.ts";
import { countSeeds, type SeedRange, SEEDS_MAX, seedsOfShard } from "../../../engine/registry/job.ts";
import { compareWith, knownIn } from "../../../campaign/search/document/baseline.ts";
import {
  type CampaignDocument,
  documentFindings,
  documentOf,
  isSurveyCut,
} from "../../../campaign/search/document/document.ts";
import { type CliContext, pageFor, printLines, screenFor, silencing, withChecks } from "../../context.ts";
import { EXIT, type ExitCode } from "../../exit-code.ts";
import { oneSeedRemark, RANDOM_SEEDS } from "../../parse/parse-seeds.ts";
import { scenarioWordOf } from "../../scenario-files.ts";
import { UsageError } from "../../usage-error.ts";
import { catchInterrupt } from "../../interrupt.ts";
import { heldNoteLines } from "../../notes.ts";
import { createAnnouncer } from "./search/announce-failures.ts";
import { documentIn } from "./report/read-report.ts";
import type { FileJob } from "./prepare/campaign-jobs.ts";
import {
  prepareCampaign,
  type PreparedCampaign,
  requireFolder,
  type UsualJobs,
} from "./prepare/prepare-campaign.ts";
import { printedCampaign, type FinishedCampaign } from "./search/search-with-progress.ts";
import type { RunFlags } from "../../routes/run.ts";
import { earlyFindings, keepFindings } from "./save/keep-findings.ts";
import { regressionsFor } from "./search/replay-saved-plans.ts";
import { addToCorpus, type FindingPlans, findingPlans, saveFindings } from "./save/save-findings.ts";
import { shardCodeOf, sharedArguments } from "./report/repeat-shards.ts";
import { isIncomplete, restOfSearchesMs } from "../routes-first.ts";
import { searchInStages } from "../search-in-stages.ts";
import type { TimeBudget } from "./search/time-budget.ts";
import { forgetFinishedSearches, withSearchIds } from "../unfinished-search.ts";
import { createCheckpoints, detailsOf, writeOutputs } from "./report/write-outputs.ts";
import { isTrialScenario } from "../../../campaign/trials/trials.ts";
import { pairsOfShard } from "../../../campaign/search/batches.ts";

/** Implements `run`: runs each scenario under each policy with many seeds, and prints the violations. */
export async function runScenarios(
  given: CliContext,
  flags: RunFlags,
  executor: WorkerPool,
  words: readonly string[],
  budget: TimeBudget,
): Promise<ExitCode> {
  const context = flags.json ? silencing("stdout", given) : given;
  const { process } = context;
  const { stdout, stderr } = process;
  const hasSeeds = process.argv.some((word) => /^--seeds?(?:=|$)/.test(word));
  const usual = { hasTrials: true, workers: executor, budget, ...pairListing(flags, words, hasSeeds) };
  let prepared = await (words.length > 0
    ? prepareCampaign(context, flags, words, usual)
    : (await import("./prepare/default-selection.ts")).prepareBareRun(context, flags, usual));
  const { registry, invariantFiles } = prepared;
  const hasServices = registry.systems.some(({ machines }) => machines !== undefined);
  prepareFolders(flags);
  const baseline = flags.baseline === undefined ? null : documentIn(flags.baseline);
  const slice = flags.shard === undefined ? flags.seeds : seedsOfShard(flags.seeds, flags.shard);
  const page = withChecks(screenFor(process, flags), registry);
  const known = knownIn(baseline);
  const isExpected = expectedViolations(registry, flags.strict);
  const { announce, printed } = createAnnouncer(context, flags.json ? plainPage : page, isExpected, known);
  const regressions = await regressionsFor(prepared.outline ?? prepared.jobs, flags, words, process.cwd());
  const checkpoints = createCheckpoints(flags.output ?? [], (ran: Omit<FinishedCampaign, "exitCode">) => {
    const document = campaignDocument(ran, prepared, flags, regressions.length, process.argv);
    // Checkpoints link to no HTML pages, because those are only written at the end.
    return { document, comparison: compareWith(document, baseline), pageFolders: [] };
  });

  const early = earlyFindings(flags.reports);
  function search(stage: PreparedCampaign, begun?: FinishedCampaign): Promise<FinishedCampaign> {
    prepared = stage;
    const ofShard = withSearchIds(jobsOfShard(prepared.jobs, flags, slice, hasSeeds));
    printSeeds(context, flags, slice === null ? prepared.jobs : ofShard, slice);
    return printedCampaign(context, flags, {
      jobs: ofShard,
      slice: ofShard.length === 0 ? null : (slice ?? flags.seeds),
      regressions,
      begun,
      budget,
      hasServices,
      known,
      executor,
      keepFailures: (job, { tally }) => early.keep(plansIn(job, tally, stage, flags)),
      announceFailures: announce,
      keep: (soFar) => checkpoints.write(soFar),
    });
  }
  const ran = await searchInStages(prepared, budget, search, () => catchInterrupt(process, context.takeOver));

  prepared = { ...prepared, jobs: ran.jobs ?? prepared.jobs };
  forgetFinishedSearches(jobsOfShard(prepared.jobs, flags, slice, hasSeeds), ran.report);
  const outOfTime = isOutOfTime(ran.report) ? budget.usedUpLines() : null;
  await checkpoints.end();
  const searched = campaignDocument(ran, prepared, flags, regressions.length, process.argv);
  const settings = { ...searched.campaign, runLimitMs: flags.runLimit };
  const plans = findingPlans(registry, prepared.jobs, documentFindings(searched), settings);
  const findingFiles = keepFindings(stderr, flags.reports, plans, searched.keptPlans);
  early.settle(findingFiles);
  if (flags.corpus !== undefined) addToCorpus(context, plans, ran.corpus, flags.corpus, flags.strict);
  // Save the report now, because rendering pages and shrinking can take minutes, and CI may kill the process
  // meanwhile.
  if (flags.html || flags.shrink || hasServices) {
    checkpoints.write(ran);
    await checkpoints.end();
  }
  const diagnosing = hasServices ? await import("../diagnose-findings.ts") : undefined;
  const diagnoses =
    (await diagnosing?.diagnoseFindings(context, searched, plans, flags, executor, budget)) ?? [];
  await executor.close();
  const document = { ...searched, ...(diagnoses.length > 0 && { diagnoses }) };
  const comparison = compareWith(document, baseline);
  const details = await detailsOf(document);
  const naming = scenarioNaming(prepared, flags, process.cwd());
  const shown = { document, comparison, invariantFiles, findingFiles, printed, ...naming };
  const body = renderCampaign(shown, page, details);
  printLines(stdout, body);
  const saved = await saveFindings(context, plans, flags);
  const report = { document, comparison, pageFolders: flags.html ? [flags.reports] : [] };
  const index = { format: "html", file: join(flags.reports, "index.html") } as const;
  const rest = restOf(prepared, ran.report, flags);
  const remarks = [...oneSeedRemark(process.argv), ...continuedLines(ran), ...rest.lines];
  const hasIndex = hasServices && flags.html && (await writeOutputs(context, [index], report));
  printClosing(context, page, printed.lineCount + body.length, [
    ...saved,
    ...(hasIndex ? [visible(`The report of the campaign: ${index.file}`)] : []),
    ...remarks.map((line) => page.style.notable(line)),
    campaignSummary(document, { ...comparison, keptPlans: document.keptPlans }, page, details),
    ...(flags.full || ran.exitCode !== null ? [] : nextStepLines(shown, flags, rest, process.argv, page)),
  ]);
  const isWritten = await writeOutputs(context, flags.output ?? [], report);
  if (flags.json) await printResult(given, shown, [...untestedNotes(prepared, ran), ...remarks]);
  if (outOfTime !== null) printLines(stderr, outOfTime);
  if (ran.exitCode !== null) return ran.exitCode;
  if (isFailure(document, comparison)) return EXIT.violation;
  return isWritten && outOfTime === null ? EXIT.ok : EXIT.usage;
}

/** The findings in some results of a job, with their plans. */
function plansIn(
  job: FileJob,
  tally: JobTally,
  { registry }: PreparedCampaign,
  flags: RunFlags,
): FindingPlans {
  const findings = rowFindings(rowOf(job, tally, false), expectedViolations(registry, flags.strict));
  return findingPlans(registry, [job], findings, { runLimitMs: flags.runLimit });
}

async function printResult({ process }: CliContext, shown: TerminalOptions, notes: string[]): Promise<void> {
  const { runResult } = await import("../../../campaign/report/campaign/run-result.ts");
  const result = runResult(shown, notes, await detailsOf(shown.document));
  process.stdout.write(`${JSON.stringify(result, null, 2)}\n`);
}

/**
 * The lines that are kept free for the first note, the seeds and the saved plans, which come before the
 * search.
 */
const OPENING_LINES = 4;

/** Prints the notes on the service for which the screen still has room, and then the closing lines. */
function printClosing(
  { process }: CliContext,
  page: Page,
  printedCount: number,
  closing: readonly string[],
): void {
  const usedCount = OPENING_LINES + printedCount + 1 + closing.join("\n").split("\n").length;
  printLines(process.stdout, [""]);
  printLines(process.stderr, heldNoteLines(SCREEN.lineCount - usedCount, page));
  printLines(process.stdout, closing);
}

function scenarioNaming({ jobs, outline = jobs }: PreparedCampaign, { full, shard }: RunFlags, cwd: string) {
  return {
    // A shard may have no seed of a scenario even if it runs to its end.
    scenarios: shard === undefined ? outline.map(({ scenario }) => scenario.name) : [],
    scenarioWord: (file: string): string => (full ? file : scenarioWordOf(file, cwd)),
  };
}

const continuedLines = ({ reusedCount = 0 }: FinishedCampaign): string[] =>
  reusedCount === 0
    ? []
    : [
        `This continues an unfinished search of the same code, and includes its ${counted(reusedCount, "trial")}.`,
      ];

interface Rest {
  /** Says how much time a service's searches still need. Empty if that is not known. */
  readonly lines: readonly string[];
  /** The `--time-budget` to suggest for the next command. */
  readonly budget: string;
}

function restOf(
  { jobs }: PreparedCampaign,
  report: CampaignReport,
  { timeBudget = 0, shard }: RunFlags,
): Rest {
  const restMs = report.stoppedBy === "time" && shard === undefined ? restOfSearchesMs(jobs, report) : null;
  // The next command continues the search, but repeats a survey that was cut short.
  const repeatedMs = jobs.some(({ trials }) => isIncomplete(trials)) ? timeBudget : 0;
  const budgetMs = restMs === null ? 4 * timeBudget : 2 * (repeatedMs + restMs);
  const budget = `${Math.ceil(budgetMs / 60_000)}m`;
  if (restMs === null) return { lines: [], budget };
  return {
    lines: [`The remaining pairs and routes need roughly ${span(restMs)} more: try --time-budget ${budget}.`],
    budget,
  };
}

/** Suggests the next command: one about the first finding, or else the same command with a larger search. */
function nextStepLines(
  shown: TerminalOptions,
  flags: RunFlags,
  rest: Rest,
  argv: readonly string[],
  page: Page,
): string[] {
  const lines = findingNextLines(shown, page);
  if (lines.length > 0 || flags.shard !== undefined) return lines;
  function suggest(text: string, flag: string, value: string): string[] {
    const isOld = (word = ""): boolean => word === flag || `${word}s` === flag;
    const words = argv.slice(2).flatMap((word) => word.split(/(?<=^--[\w-]+)=/));
    const kept = words.filter((word, at) => !isOld(word) && !isOld(words[at - 1]));
    return nextLines(text, commandLine(["npx", "cache-sim", ...kept, flag, value]), page);
  }
  const { rows, stoppedBy } = shown.document;
  if (stoppedBy === "time") return suggest("To search for longer:", "--time-budget", rest.budget);
  // The seeds of a service's searches are pairs of requests, which have all been tried.
  if (rows.length > 0 && rows.every(({ scenario }) => isTrialScenario(scenario))) {
    if (!argv.some(isTrialScenario)) return [];
    const words = ["npx", "cache-sim", "run", "--system", flags.system ?? "", "--time-budget", "2m"];
    return nextLines("To look for the other kinds of bugs too:", commandLine(words), page);
  }
  const last = flags.seeds.last + Math.max(20, 4 * countSeeds(flags.seeds));
  return last > SEEDS_MAX ? [] : suggest("To try more seeds:", "--seeds", `${flags.seeds.last + 1}..${last}`);
}

/** A command that selects pairs by their numbers or by their code lists them all at once. */
function pairListing({ shard, changed }: RunFlags, words: readonly string[], hasSeeds: boolean): UsualJobs {
  const needsAllPairs = shard !== undefined || (hasSeeds && words.length > 0);
  return { needsAllPairs, searchesStages: shard === undefined && !hasSeeds && !changed };
}

function prepareFolders({ reports, corpus }: RunFlags): void {
  requireFolder("--reports", reports);
  // Do not mark the folder as git-ignored if it also holds the corpus, which is meant to be committed.
  if (corpus === undefined || resolve(corpus) !== resolve(reports)) useReportFolder(reports);
  if (corpus !== undefined) requireFolder("--corpus", corpus);
}

/**
 * The jobs that this shard runs. Each trial job gets the range of request pairs that belongs to the shard.
 */
function jobsOfShard(
  jobs: readonly FileJob[],
  flags: RunFlags,
  slice: SeedRange | null,
  hasSeeds: boolean,
): FileJob[] {
  // In a trial job (a search over pairs of requests), a seed is the index of a pair. `--seeds` selects pairs
  // only if all jobs are trial jobs. Otherwise it applies only to the other jobs.
  const choosesPairs = hasSeeds && jobs.every(({ trials }) => trials !== undefined);
  const ofShard = jobs.flatMap((job) => {
    // Unless the user has chosen the seeds, a list of simple cases runs whole.
    if (job.caseCount !== undefined && !hasSeeds && flags.fillsBudget !== true) {
      const seeds = seedsOfShard({ first: 1, last: job.caseCount }, flags.shard ?? { index: 1, count: 1 });
      return seeds === null ? [] : { ...job, seeds };
    }
    if (job.trials === undefined) return slice === null ? [] : job;
    const all = pairsOfShard(job.trials, flags.shard);
    if (all === null) return [];
    const { first, last } = choosesPairs ? flags.seeds : all;
    const seeds = { first: Math.max(first, all.first), last: Math.min(last, all.last) };
    return seeds.first > seeds.last ? [] : { ...job, seeds };
  });
  if (choosesPairs && ofShard.length === 0 && flags.shard === undefined) {
    const last = Math.max(...jobs.map(({ trials }) => trials?.pairs.length ?? 0));
    throw new UsageError(
      `--seeds: in this search a seed is the index of a request pair, and the last is ${last}`,
    );
  }
  return ofShard;
}

function campaignDocument(
  { report, wrong, corpus }: Omit<FinishedCampaign, "exitCode">,
  { jobs, registry, invariantFiles }: PreparedCampaign,
  flags: RunFlags,
  regressionCount: number,
  argv: readonly string[],
): CampaignDocument {
  const document = documentOf(report, {
    jobs,
    isStrict: flags.strict,
    shard: flags.shard ?? null,
    regressions: { replayed: regressionCount, wrong: wrong.map(({ file }) => basename(file, ".json")) },
    keptPlans: [
      ...wrong,
      ...corpus.map(({ file, summary, copy }) => ({ from: "corpus" as const, file, summary, copy })),
    ],
    invariants: registry.invariants,
    isExpected: expectedViolations(registry, flags.strict),
    systems: registry.systems,
  });
  return {
    ...document,
    ...(flags.shard && { shardArguments: sharedArguments(argv), shardCode: shardCodeOf(invariantFiles) }),
    ...(document.rows.some(isSurveyCut) && { reportsFolder: flags.reports }),
  };
}

/**
 * Returns notes on what the campaign did not test: skipped scenarios, requests that no search covered, and
 * regression plans that now test less.
 */
function untestedNotes({ jobs, skipped }: PreparedCampaign, { remarks = [] }: FinishedCampaign): string[] {
  return [...skipped, ...jobs.flatMap(({ trials }) => trials?.notes ?? []), ...remarks];
}

/**
 * Prints the seed range before any run, so that a campaign with random seeds can be repeated even if it is
 * interrupted.
 */
function printSeeds(
  { process }: CliContext,
  flags: RunFlags,
  jobs: readonly FileJob[],
  slice: SeedRange | null,
): void {
  const { stdout, stderr, argv, env } = process;
  if (flags.shard !== undefined && argv.some((word) => RANDOM_SEEDS.test(word))) {
    printLines(stderr, [
      "each shard draws different seeds with random:N, so `merge` cannot join them; TEXT:N draws the same everywhere",
    ]);
  }
  const texts = jobs.flatMap(({ trials, caseCount, seeds, scenario: { name } }) => {
    if (caseCount !== undefined && seeds !== undefined) return `${textOf(seeds)} of ${visible(name)}`;
    return trials === undefined ? seedsText(flags, slice) : [];
  });
  if (texts.length > 0)
    printLines(stdout, [pageFor(stdout, env).style.faint([...new Set(texts)].join("; "))]);
}

const textOf = ({ first, last }: SeedRange): string =>
  first === last ? `seed ${first}` : `seeds ${first}..${last}`;

function seedsText({ shard, seeds, fillsBudget }: RunFlags, slice: SeedRange | null): string {
  if (fillsBudget === true) return `seeds from ${seeds.first}, until the time is up`;
  if (shard === undefined) return textOf(seeds);
  return `shard ${shard.index}/${shard.count} of ${textOf(seeds)}: ${slice === null ? "no seed" : textOf(slice)}`;
}
