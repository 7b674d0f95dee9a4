/**
 * Saves the plans of findings, along with their HTML pages and shrunk plans. All commands that search for
 * failures use this.
 */
import { join } from "node:path";
import { findingCommand } from "../../../../campaign/report/campaign/cases.ts";
import { renderFailures, verifyLine } from "../../../../campaign/report/campaign/failures.ts";
import {
  releaseFlags,
  replayCommand,
  overrideFlags,
  ownCommand,
} from "../../../../campaign/report/text/command-line.ts";
import { plainPage } from "../../../../campaign/report/text/page.ts";
import { partTexts } from "../../../../campaign/report/run/shrink-report.ts";
import { counted } from "../../../../campaign/report/text/units.ts";
import { visible } from "../../../../campaign/report/text/visible.ts";
import {
  type FindingGroup,
  groupFindings,
  groupFailures,
} from "../../../../campaign/search/finding-groups.ts";
import { lastingKey } from "../../../../engine/failure/fingerprint.ts";
import type { Finding } from "../../../../campaign/search/findings.ts";
import { pageFileName, planFileName, shrunkFileName } from "../../../../campaign/search/plan-files.ts";
import {
  corpusStore,
  findingStore,
  keepPage,
  type PlanStore,
  reportStore,
} from "../../../../campaign/search/plan-store.ts";
import { expectationOf } from "../../../../engine/check/measures/expectations.ts";
import { isStuck } from "../../../../engine/failure/failure.ts";
import type { Plan } from "../../../../engine/contract/plan.ts";
import { groupBy } from "../../../../engine/kernel/collections.ts";
import { type Registry, planOf, systemOf } from "../../../../engine/registry/registry.ts";
import { type CliContext, pageFor, printLines } from "../../../context.ts";
import { catchInterrupt } from "../../../interrupt.ts";
import { writeProblem } from "../../../write-problem.ts";
import { type CampaignSettings, withFinding } from "./keep-findings.ts";
import { renderPages } from "../report/render-pages.ts";
import type { RunFlags } from "../../../routes/run.ts";
import { learnSteps, withLearnedSteps } from "../../../../engine/run/learn-steps.ts";
import { tryOr } from "../../../../engine/kernel/try-or.ts";
import type { FileJob, CorpusFailure, FindingPlans } from "../run-types.ts";
import { performance } from "node:perf_hooks";

export function findingPlans(
  registry: Registry,
  jobs: readonly FileJob[],
  findings: readonly Finding[],
  settings: CampaignSettings = {},
): FindingPlans {
  const jobOf = (finding: Pick<Finding, "scenario" | "policy">): FileJob | undefined =>
    jobs.find(({ scenario, policy }) => scenario.name === finding.scenario && policy === finding.policy);
  const plans: FindingPlans = {
    registry,
    findings,
    planOf(finding) {
      const job = jobOf(finding);
      if (job === undefined) return null;
      // An error here is the same error that made the run fail, and the finding already reports it.
      const plan = tryOr(() => planOf(registry, job, finding.seed, finding.violation?.suspect), null);
      return plan && withLearnedSteps(plan, systemOf(registry, plan));
    },
    failingPlanOf(finding) {
      const [job, plan] = [jobOf(finding), plans.planOf(finding)];
      return job && plan ? withFinding(plan, finding, job, settings) : null;
    },
    jobOf,
    fileOf: (finding) => jobOf(finding)?.file ?? finding.scenario,
  };
  return plans;
}

/**
 * Repeats the survey of a search at steps, so that its saved plans name their steps and stay the same when
 * the policy changes. Only a violation shows that the survey has ended in a worker, and will not hang here.
 */
export async function learnStepsOf({ registry, findings, planOf: drawn }: FindingPlans): Promise<void> {
  for (const finding of findings) {
    const plan = finding.kind === "violation" && !finding.isExpected ? drawn(finding) : null;
    if (plan !== null) await learnSteps(plan, { system: systemOf(registry, plan) });
  }
}

/**
 * The context for saving files. A write error is printed rather than thrown, so the report is still
 * completed.
 */
interface SaveContext {
  readonly stderr: NodeJS.WriteStream;
  readonly store: PlanStore;
  readonly plans: FindingPlans;
}

/** The extra time allowed for rendering HTML pages, as a fraction of the time budget. */
const PAGES_SHARE = 0.1;

/** Writes a campaign's plans, HTML pages and shrunk plans. Returns messages that say where they are. */
export async function saveFindings(
  { process, takeOver }: CliContext,
  plans: FindingPlans,
  { reports, html, shrink, strict, plans: wantsAll, runLimit, timeBudget = Infinity }: RunFlags,
): Promise<string[]> {
  const saving = { stderr: process.stderr, store: reportStore(reports), plans };
  const { findings } = plans;
  const lines: string[] = [];
  const advice = "the commands above work without the report files; --reports DIR writes them elsewhere";
  const { count } = saveSeedPlans(
    saving,
    findings.filter(({ isExpected }) => wantsAll || html || !isExpected),
    advice,
  );
  if (count > 0)
    lines.push(visible(`Saved the input of ${counted(count, "run")} in ${reports}/, to edit and replay`));
  const failuresFirst = [...new Set([...failuresIn(findings), ...findings])];
  const pages = html
    ? await keepPages(saving, failuresFirst, { isStrict: strict, runLimit }, PAGES_SHARE * timeBudget)
    : null;
  const { madeCount = 0, lackingCount = 0, lateCount = 0 } = pages ?? {};
  if (lateCount > 0)
    lines.push(`no time for ${counted(lateCount, "HTML report")}: \`replay --open\` makes one`);
  if (madeCount > 0)
    lines.push(visible(`${counted(madeCount, "HTML report")} in ${reports}/ to open in a browser`));
  if (lackingCount > 0) {
    const why = "recording such a run needs a longer --run-limit, or more memory than Node.js may take";
    const more = "NODE_OPTIONS=--max-old-space-size=8000 allows 8 GB";
    printLines(process.stderr, [
      `${counted(lackingCount, "HTML report")} could not be made: ${why}; ${more}`,
    ]);
  }
  if (!shrink) return lines;
  const interrupt = catchInterrupt(process, takeOver);
  const shrunk = keepShrunk(saving, failuresIn(findings), interrupt.signal);
  return [...lines, ...(await shrunk.finally(() => interrupt.release()))];
}

/**
 * Adds a plan to the corpus for each failure that its existing plans do not already reproduce in the same
 * way.
 */
export function addToCorpus(
  { process: { stderr } }: CliContext,
  plans: FindingPlans,
  failing: readonly CorpusFailure[],
  folder: string,
  isStrict: boolean,
): void {
  const kept = new Set(failing.flatMap(({ identities }) => identities));
  // One run may cross a bound that its campaign meets, so such a plan could fail forever, even after the fix.
  const replayable = plans.findings.filter(
    ({ kind, name, seedsRun }) =>
      kind !== "bound" || seedsRun === 1 || expectationOf(name).measure.isOfRun === true,
  );
  const lacking = replayable.filter((finding) => isFailing(finding) && !kept.has(lastingKey(finding)));
  const examples = [...groupBy(lacking, lastingKey).values()].flatMap(failuresIn);
  saveSeedPlans({ stderr, store: corpusStore(folder, isStrict), plans }, examples);
}

const isFailing = ({ isExpected, kind }: Finding): boolean => !isExpected && kind !== "untested";

/** Picks one finding for each bug that fails the campaign. */
function failuresIn(findings: readonly Finding[]): Finding[] {
  return groupFindings(findings.filter(isFailing)).map(({ finding }) => finding);
}

export interface CauseOptions {
  readonly folder: string;
  readonly isStrict: boolean;
  readonly runLimit: number | undefined;
  readonly invariantFiles: readonly string[];
  readonly signal: AbortSignal;
  /**
   * The ids of the failures already printed, and the names of the files already attempted. `saveHuntFindings`
   * adds to it to avoid repeats.
   */
  readonly done: Set<string>;
}

/**
 * A long search (`hunt`) shrinks at most this many plans per round, because it runs no new seeds while it
 * shrinks. The other plans wait for later rounds.
 */
const SHRUNK_AT_ONCE = 3;

/**
 * Saves a plan, an HTML page and a shrunk plan for each distinct failure of a long search (`hunt`), and
 * prints the new failures. Existing files are kept, so an interrupted search continues where it stopped.
 */
export async function saveHuntFindings(
  { process: { stdout, stderr, env } }: CliContext,
  plans: FindingPlans,
  { folder, isStrict, runLimit, invariantFiles, signal, done }: CauseOptions,
): Promise<void> {
  const store = reportStore(folder);
  const saving = { stderr, store, plans };
  const groups = groupFailures(plans.findings);
  const keptOf = ({ finding, findings }: FindingGroup): Finding | undefined =>
    [finding, ...findings].find((each) => store.has(planFileName(each)));
  /**
   * Whether a file still has to be created. Each is attempted only once, because some runs can never produce
   * it.
   */
  const isLacking = (name: string): boolean => !store.has(name) && !done.has(name);

  const fresh = groups.filter((group) => keptOf(group) === undefined && !done.has(group.id));
  const commandOf = (finding: Finding): string =>
    findingCommand(finding, plans.fileOf(finding), invariantFiles);
  const page = pageFor(stdout, env);
  const verifyText = ({ id, finding }: FindingGroup): string | null =>
    finding.kind === "untested"
      ? null
      : verifyLine(join(findingStore(folder).folder, `${id}.plan.json`), id, page);
  printLines(stdout, renderFailures(fresh, commandOf, page, [], verifyText));
  const examples = fresh.map(({ finding }) => finding);
  if (!saveSeedPlans(saving, examples, "the hunt continues, and tries to save again later").isComplete)
    return;
  for (const { id } of fresh) done.add(id);

  const withoutPage = groups
    .flatMap((group) => keptOf(group) ?? [])
    .filter((each) => isLacking(pageFileName(each)));
  const hasPages = (await keepPages(saving, withoutPage, { isStrict, runLimit })) !== null;
  if (hasPages) for (const finding of withoutPage) done.add(pageFileName(finding));

  const shrunkName = (finding: Finding): string => shrunkFileName(finding, finding.name);
  const next = groups
    .filter(({ findings }) => !findings.some((finding) => store.has(shrunkName(finding))))
    .flatMap((group) => keptOf(group) ?? [])
    .filter((finding) => finding.kind !== "untested" && isLacking(shrunkName(finding)))
    .slice(0, SHRUNK_AT_ONCE);
  printLines(stdout, await keepShrunk(saving, next, signal));
  if (!signal.aborted) for (const finding of next) done.add(shrunkName(finding));
}

/**
 * Yields each distinct plan once, with the first of its failures recorded in it. Skips plans that cannot be
 * generated.
 */
function* plansOf(
  plans: FindingPlans,
  findings: readonly Finding[],
): Iterable<[name: string, Plan, Finding]> {
  for (const [name, own] of groupBy(findings, planFileName)) {
    const finding = own.find(({ isExpected, kind }) => !isExpected && kind !== "untested") ?? own[0];
    const plan = plans.failingPlanOf(finding) ?? plans.planOf(finding);
    if (plan !== null) yield [name, plan, finding];
  }
}

/** Writes the plan of each finding's seed. @param advice appended to the error message if a write fails */
export function saveSeedPlans(
  { stderr, store, plans }: SaveContext,
  findings: readonly Finding[],
  advice?: string,
): { count: number; isComplete: boolean } {
  let count = 0;
  try {
    for (const [name, plan] of plansOf(plans, findings)) {
      store.keep(name, plan);
      count++;
    }
    return { count, isComplete: true };
  } catch (error) {
    printLines(stderr, [writeProblem(store.folder, error, advice)]);
    return { count, isComplete: false };
  }
}

/** Replays each plan, and writes its HTML page next to it. Returns null if a page could not be written. */
async function keepPages(
  { stderr, store, plans }: SaveContext,
  findings: readonly Finding[],
  { isStrict, runLimit }: Pick<CauseOptions, "isStrict" | "runLimit">,
  budgetMs = Infinity,
): Promise<{ madeCount: number; lackingCount: number; lateCount: number } | null> {
  const endMs = performance.now() + budgetMs;
  const tasks = [...plansOf(plans, findings)].map(([name, plan, finding]) => {
    const flags = [...overrideFlags(finding), ...releaseFlags(finding.releases)];
    const command = replayCommand(plans.fileOf(finding), finding, plan.seed, flags);
    const own = findings.filter((each) => each.kind !== "untested" && planFileName(each) === name);
    return [name, { plan, command, isStrict, findings: own }] as const;
  });
  let madeCount = 0;
  let triedCount = 0;
  try {
    for await (const [name, page] of renderPages(new Map(tasks), runLimit)) {
      keepPage(join(store.folder, name), page);
      if (page !== null) madeCount++;
      triedCount++;
      if (performance.now() > endMs) break;
    }
    return { madeCount, lackingCount: triedCount - madeCount, lateCount: tasks.length - triedCount };
  } catch (error) {
    printLines(stderr, [writeProblem(store.folder, error)]);
    return null;
  }
}

/** At most this many findings are shrunk, because users rerun the campaign after their first fix. */
const SHRUNK_MAX = 10;
/**
 * The run limit for shrinking one finding. It is lower than for `cache-sim shrink`, to take seconds rather
 * than minutes.
 */
const CANDIDATES_MAX = 1000;

const NOT_SHRUNK = {
  passes: "its plan does not show it when it runs alone",
  nondeterministic: "two runs of its plan differ",
  interrupted: "interrupted",
  unfinished: "its run ends with another error",
};

/** Shrinks and saves the plans of findings. Returns the lines to print about them. */
async function keepShrunk(
  { store, plans }: SaveContext,
  findings: readonly Finding[],
  signal: AbortSignal,
): Promise<string[]> {
  const { shrinkWatched } = await import("../../../../campaign/search/watched-trials.ts");
  const { registry } = plans;
  const lines: string[] = [];
  for (const finding of findings.slice(0, SHRUNK_MAX)) {
    if (signal.aborted) return [...lines, "interrupted: shrink did not reach the other plans"];
    const plan = plans.failingPlanOf(finding);
    if (plan === null) continue;
    const isMeant = ({ invariant }: { readonly invariant: string }): boolean => invariant === finding.name;
    const options = { registry, isMeant, candidatesMax: CANDIDATES_MAX, signal };
    const shrinking = isStuck(finding.name) ? null : await shrinkWatched(plan, options);
    if (shrinking?.kind !== "shrunk") {
      const why = shrinking === null ? "its run has to be stopped from outside" : NOT_SHRUNK[shrinking.kind];
      lines.push(visible(`${finding.name} was not shrunk: ${why}`));
      continue;
    }
    const name = shrunkFileName(plan, finding.name);
    const text = `${finding.name} shrunk to ${partTexts(shrinking.plan).join(" and ")}`;
    try {
      lines.push(visible(text), `  ${ownCommand("explain", store.keep(name, shrinking.plan))}`);
    } catch (error) {
      return [...lines, writeProblem(join(store.folder, name), error)];
    }
    const { shrunkStory } = await import("../../shrink/shrunk-story.ts");
    const story = await shrunkStory(shrinking, registry, plainPage);
    if (story.length > 0) lines.push(...story, "");
  }
  const others = findings.length - SHRUNK_MAX;
  if (others > 0) lines.push(`${counted(others, "more plan")} not shrunk: use \`cache-sim shrink\` for each`);
  return lines;
}
