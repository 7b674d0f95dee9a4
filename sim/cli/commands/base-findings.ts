/**
 * Finds out which failures a change has inherited, by trying them on a checkout of the commit before it. An earlier report cannot
 * tell: its search may have ended before it came to them.
 */
import { execFile } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { scenarioFileOf, storyOf } from "../../campaign/report/campaign/cases.ts";
import { groupTitle } from "../../campaign/report/campaign/group-text.ts";
import { isOutOfTime } from "../../campaign/report/campaign/verdict.ts";
import { strategyFlag, subjectFlags } from "../../campaign/report/text/command-line.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import { compareWith, groupCompared, knownIn } from "../../campaign/search/document/baseline.ts";
import type { CampaignDocument } from "../../campaign/search/document/document.ts";
import { OWED_BY_ALL } from "../../campaign/search/finding-causes.ts";
import { damageIdentities, type FindingGroup, isKnownIn } from "../../campaign/search/finding-groups.ts";
import { type Finding, untestedFindings } from "../../campaign/search/findings.ts";
import { runKeptPlans } from "../../campaign/search/kept-runs.ts";
import { startWorkers } from "../../campaign/search/worker-pool.ts";
import { isInvariantFile } from "../../engine/contract/invariant-file.ts";
import { isTrialCheck, isTrialScenario } from "../../campaign/trials/trials.ts";
import { packageFile } from "../../engine/files/package-files.ts";
import { readPlan } from "../../engine/plan/load/load-file.ts";
import type { KeptRun } from "../../engine/regressions/run-kept.ts";
import { isServiceFile } from "../library/machine-file-loader.ts";
import { repositoryRoot } from "../ci/checkout.ts";
import { type CliContext, printLines } from "../context.ts";
import { knownNames } from "../known.ts";
import { UsageError } from "../usage-error.ts";
import { documentIn } from "./document-file.ts";

export interface BaseOptions {
  /** The root of the checkout, which is installed and built. */
  readonly base: string;
  readonly baseline: CampaignDocument | null;
  readonly budgetMs: number;
}

/** A change moves the calls that a seed's faults hit, so the same bug may need another seed there. */
const SEEDS_TRIED = 200;
/** How long a search may take beyond its budget, to start and to end. */
const PATIENCE_MS = 15_000;

/** @returns the identities of the failures that the base has too. What cannot be tried there stays new. */
export async function inheritedFrom(
  { process }: CliContext,
  document: CampaignDocument,
  { base, baseline, budgetMs }: BaseOptions,
): Promise<ReadonlySet<string>> {
  if (!existsSync(base)) throw new UsageError(`--base ${base}: no such folder; expected a checkout`);
  const cwd = process.cwd();
  const folder = resolve(base, relative(repositoryRoot(cwd), cwd));
  const endMs = performance.now() + budgetMs;
  const inherited = new Set<string>();
  const open = (): FindingGroup[] =>
    groupCompared(compareWith(document, baseline, inherited)).news.filter(
      ({ finding }) => finding.kind !== "untested",
    );
  const say = (group: FindingGroup, text: string): void =>
    printLines(process.stdout, [visible(`${groupTitle(group)}: ${text}`)]);
  function inherit(group: FindingGroup, why: string): void {
    for (const identity of group.findings.flatMap(damageIdentities)) inherited.add(identity);
    say(group, `not new: ${why}`);
  }

  for (const group of open().filter(({ finding }) => isFirstTest(finding, folder)))
    inherit(group, "the base commit has the code, but no machine file to test it with");
  if (!existsSync(folder)) return inherited;

  for (const [group, ran] of await replayIn(folder, open(), budgetMs))
    if (isShownBy(ran, group)) inherit(group, "its plan fails on the base too");

  const waiting = open();
  const isOpen = (group: FindingGroup): boolean => open().some(({ id }) => id === group.id);
  /** One search of trials serves all their findings. */
  const reports = new Map<string, CampaignDocument | string>();
  for (const [index, group] of waiting.entries()) {
    const words = searchWords(document, group.finding);
    const shareMs = Math.ceil((endMs - performance.now()) / (waiting.length - index));
    const report = isOpen(group)
      ? (reports.get(words.join()) ??
        (shareMs > 0 ? await searchIn(folder, group.finding, words, shareMs) : "no time was left"))
      : null;
    if (report !== null) reports.set(words.join(), report);
    if (typeof report === "string") {
      say(group, `counts as new: the base could not be searched: ${report}`);
      continue;
    }
    for (const identity of knownIn(report)) inherited.add(identity);
    say(group, isOpen(group) ? "new: not found on the base" : "not new: a search of the base finds it too");
  }
  return inherited;
}

/** The change that adds the machine file of a service has not written its bugs, unless they are in a new file. */
function isFirstTest(finding: Finding, folder: string): boolean {
  const { system } = finding;
  const isInBase = (file: string): boolean => existsSync(resolve(folder, file));
  if (system === undefined || isInBase(system) || !isServiceFile(system)) return false;
  const file = storyOf(finding)?.source?.file;
  return file === undefined || resolve(file) === resolve(system) ? existsSync(folder) : isInBase(file);
}

/** Runs the saved plan of each finding that has one. Paths in plans start from the working directory, which threads share. */
async function replayIn(
  folder: string,
  groups: readonly FindingGroup[],
  budgetMs: number,
): Promise<[FindingGroup, KeptRun][]> {
  const saved = groups.flatMap((group) => {
    const file = group.finding.diagnosis?.plan;
    const loaded = file === undefined ? null : readPlan(file, knownNames);
    return loaded?.ok === true ? { group, plan: loaded.value } : [];
  });
  if (saved.length === 0) return [];
  const cwd = process.cwd();
  process.chdir(folder);
  const workers = startWorkers(Math.min(saved.length, availableParallelism()));
  try {
    const runs = await runKeptPlans(
      saved.map(({ plan }) => plan),
      { workers, signal: AbortSignal.timeout(Math.ceil(budgetMs + PATIENCE_MS)), onProgress() {} },
    );
    return saved.flatMap(({ group }, at) => {
      const ran = runs[at];
      return ran === undefined || ran instanceof Error ? [] : [[group, ran]];
    });
  } finally {
    await workers.close();
    process.chdir(cwd);
  }
}

/** The same plan breaks the same invariant. An error or an assertion also has the same message, and a trial the same cause. */
function isShownBy({ broken }: KeptRun, { finding }: FindingGroup): boolean {
  const same = broken
    .map(({ fingerprint }) => fingerprint)
    .filter(({ invariant }) => invariant === finding.name);
  if (!OWED_BY_ALL.has(finding.name) && !isTrialCheck(finding.name)) return same.length > 0;
  return isKnownIn(new Set(same.flatMap(({ shape }) => damageIdentities({ ...finding, shape }))), finding);
}

/** The arguments of `run` that look for a finding, beginning with its seed. */
function searchWords(document: CampaignDocument, finding: Finding): string[] {
  const { kind, name, scenario, seed, strategy, releases = {} } = finding;
  const { seeds, isStrict } = document.campaign;
  const { first, last } = kind === "bound" ? seeds : { first: seed, last: seed + SEEDS_TRIED - 1 };
  return [
    scenarioFileOf(document, finding),
    ...subjectFlags(finding),
    // The seeds of trials number the pairs, and the base may have others.
    ...(isTrialScenario(scenario) ? [] : ["--seeds", `${first}..${last}`]),
    ...strategyFlag(strategy),
    ...Object.entries(releases).flatMap(([release, path]) => ["--release", `${release}=${resolve(path)}`]),
    ...(isInvariantFile(name) ? ["--invariant", name] : []),
    ...(isStrict ? ["--strict"] : []),
  ];
}

/** @returns what it has printed to stderr */
function commandIn(folder: string, words: readonly string[], limitMs: number): Promise<string> {
  const args = [fileURLToPath(packageFile("bin/cache-sim.js")), ...words];
  const options = { cwd: folder, timeout: limitMs, maxBuffer: Infinity };
  return new Promise((done) =>
    execFile(process.execPath, args, options, (_error, _stdout, text) => done(text)),
  );
}

/** @returns the report, or why there is none */
async function searchIn(
  folder: string,
  finding: Finding,
  words: readonly string[],
  shareMs: number,
): Promise<CampaignDocument | string> {
  const startedMs = performance.now();
  // The base has no disk cache. A time budget would end its preparation, or leave operations out of its survey.
  if (finding.system !== undefined && isServiceFile(finding.system)) {
    const plan = ["plan", words[0] as string, ...subjectFlags(finding), "--seed", "1"];
    await commandIn(folder, plan, shareMs + PATIENCE_MS);
  }
  const budgetMs = Math.ceil(
    Math.max(startedMs + shareMs - performance.now(), Math.min(shareMs, PATIENCE_MS)),
  );
  const reports = mkdtempSync(join(tmpdir(), "cache-sim-base-"));
  const report = join(reports, "campaign.json");
  const limits = ["--regressions", "none", "--time-budget", `${budgetMs}ms`, "--shrink-budget", "1ms"];
  const outputs = ["--reports", reports, "--output", `json=${report}`];
  try {
    const stderr = await commandIn(folder, ["run", ...words, ...limits, ...outputs], budgetMs + PATIENCE_MS);
    if (!existsSync(report)) return stderr.trim().split("\n")[0] || "it took too long";
    const document = documentIn(report);
    if (isOutOfTime(document)) return "it took too long";
    return untestedFindings(document.rows)[0]?.summary ?? document;
  } finally {
    rmSync(reports, { recursive: true, force: true });
  }
}
