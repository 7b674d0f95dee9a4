/** Before a hunt resumes, replays the failures that it has found, and retires those that now pass. */
import { join } from "node:path";
import { findingCommand } from "../../../campaign/report/campaign/cases.ts";
import { counted } from "../../../campaign/report/text/units.ts";
import { visible } from "../../../campaign/report/text/visible.ts";
import { type CampaignDocument, documentFindings } from "../../../campaign/search/document/document.ts";
import { type FindingGroup, groupFindings } from "../../../campaign/search/finding-groups.ts";
import type { Finding } from "../../../campaign/search/findings.ts";
import { planFileName, shrunkFileName } from "../../../campaign/search/plan-files.ts";
import { withoutFindings } from "../../../campaign/search/retire-findings.ts";
import type { WorkerPool } from "../../../campaign/search/worker-pool.ts";
import type { Plan } from "../../../engine/contract/plan.ts";
import { subjectName } from "../../../engine/contract/subject.ts";
import { withOwnBound } from "../../../engine/failure/failure.ts";
import { readPlan } from "../../../engine/plan/load/load-file.ts";
import { type CliContext, pageFor } from "../../context.ts";
import { knownNames } from "../../known.ts";
import type { HuntFlags } from "../../routes/hunt.ts";
import { findingPlans } from "../run/save/save-findings.ts";
import { failuresOfPlans, type LoadedPlan } from "../run/search/replay-saved-plans.ts";
import type { FindingPlans, PreparedCampaign } from "../run/run-types.ts";
import { ownCommand } from "../../../campaign/report/text/command-line.ts";

/** How many of its failing seeds each finding must pass. */
const SEEDS_MAX = 3;

interface SavedRun extends LoadedPlan<Plan> {
  readonly finding: Finding;
  readonly command: string;
}

/** @returns the report without the failures that no longer occur, and the lines that say so */
export async function replaySavedFailures(
  context: CliContext,
  earlier: CampaignDocument,
  { registry, jobs, invariantFiles }: PreparedCampaign,
  flags: HuntFlags,
  workers: WorkerPool,
): Promise<{ readonly document: CampaignDocument; readonly lines: readonly string[] }> {
  const failures = documentFindings(earlier).filter(({ isExpected }) => !isExpected);
  const plans = findingPlans(registry, jobs, failures);
  const groups = groupFindings(failures.filter(({ kind }) => kind !== "untested"));
  const runs = groups.flatMap(({ findings }) =>
    findings.flatMap((finding) => [
      ...savedRuns(finding, plans, flags.folder),
      ...seedRuns(finding, plans, invariantFiles),
    ]),
  );
  const options = { workers, limitMs: flags.runLimit, signal: new AbortController().signal };
  const failing = await failuresOfPlans(context, runs, options, flags.strict);
  // A finding without a run has a plan that still cannot be drawn.
  const passed = new Set(runs.map(({ finding }) => finding));
  for (const [{ finding }] of failing) passed.delete(finding);

  const { style } = pageFor(context.process.stdout, context.process.env);
  function linesOf({ id, finding, findings }: FindingGroup): string[] {
    const title = `${id} ${finding.name} under ${subjectName(finding.policy)}`;
    if (findings.every((each) => passed.has(each))) {
      const count = runs.filter((run) => findings.includes(run.finding)).length;
      return [
        style.good(visible(`${title} is retired: it no longer occurs in ${counted(count, "saved run")}`)),
      ];
    }
    const [run, summary = finding.summary] = failing.find(([each]) => findings.includes(each.finding)) ?? [];
    return [
      style.bad(visible(`${title} still fails: ${summary}`)),
      ...(run === undefined ? [] : [`  ${style.command(run.command)}`]),
    ];
  }
  const untested = failures.filter(({ kind }) => kind === "untested");
  return { document: withoutFindings(earlier, [...passed, ...untested]), lines: groups.flatMap(linesOf) };
}

/** The shrunk and the whole plan of a finding, if the hunt has saved them. They run with their variations. */
function savedRuns(finding: Finding, { registry }: FindingPlans, folder: string): SavedRun[] {
  return [shrunkFileName(finding, finding.name), planFileName(finding)].flatMap((name) => {
    const file = join(folder, name);
    const loaded = readPlan(file, knownNames);
    if (!loaded.ok) return [];
    return {
      file,
      registry,
      finding,
      plan: withBoundOf(finding, loaded.value),
      command: ownCommand("replay", file),
    };
  });
}

function seedRuns(finding: Finding, plans: FindingPlans, invariantFiles: readonly string[]): SavedRun[] {
  const { kind, seeds = [finding.seed] } = finding;
  const file = plans.fileOf(finding);
  return seeds.slice(0, SEEDS_MAX).flatMap((seed) => {
    const own = { ...finding, seed };
    // A plan runs twice only if it records that its runs have differed.
    const plan = kind === "nondeterminism" ? plans.failingPlanOf(own) : plans.planOf(own);
    if (plan === null) return [];
    const command = findingCommand(own, file, invariantFiles);
    return { file, registry: plans.registry, finding, plan: withBoundOf(finding, plan), command };
  });
}

const withBoundOf = ({ kind, name }: Finding, plan: Plan): Plan =>
  withOwnBound(plan, { ...(kind === "bound" && { kind }), invariant: name });
