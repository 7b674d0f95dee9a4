import { counted } from "../../campaign/report/text/units.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { groupFindings, groupFingerprints } from "../../campaign/search/finding-groups.ts";
import type { Finding } from "../../campaign/search/findings.ts";
import { type Registry, planOf } from "../../engine/registry/registry.ts";
import { pageFileName, writePlans } from "../../campaign/search/plan-files.ts";
import { type CliContext, printLines } from "../context.ts";
import { catchInterrupt } from "../interrupt.ts";
import { writeProblem } from "../write-problem.ts";
import type { FileJob } from "./campaign-jobs.ts";
import type { RunFlags } from "./run-command.ts";
import { shrinkFindings } from "./shrink-findings.ts";
import { type FoundPlan, writePages } from "./write-pages.ts";

/** The findings of a campaign, and how to get their plans. */
export interface FindingPlans {
  readonly registry: Registry;
  readonly findings: readonly Finding[];
  /** Draws the plan of a finding's seed again; null if that fails. */
  readonly planOf: (finding: Finding) => Plan | null;
  /** The file of the scenario, as commands name it. */
  readonly fileOf: (finding: Finding) => string;
}

export function findingPlans(
  registry: Registry,
  jobs: readonly FileJob[],
  findings: readonly Finding[],
): FindingPlans {
  const jobOf = (finding: Finding): FileJob | undefined =>
    jobs.find(({ scenario, policy }) => scenario.name === finding.scenario && policy === finding.policy);
  return {
    registry,
    findings,
    planOf(finding) {
      const job = jobOf(finding);
      try {
        return job === undefined ? null : planOf(registry, job, finding.seed);
      } catch {
        // The run failed because its plan cannot be drawn; the finding says so.
        return null;
      }
    },
    fileOf: (finding) => jobOf(finding)?.file ?? finding.scenario,
  };
}

/** Writes plans, pages and shrunk plans, and prints where they are. */
export async function saveFindings(
  context: CliContext,
  plans: FindingPlans,
  flags: RunFlags,
): Promise<string[]> {
  return [
    ...(await savePlans(context, flags.plans || flags.html ? plans : unexpected(plans), flags.reports)),
    ...(flags.html ? await savePages(context, plans, flags) : []),
    ...(flags.shrink ? await saveShrunk(context, plans, flags.reports) : []),
  ];
}

function unexpected(plans: FindingPlans): FindingPlans {
  return { ...plans, findings: plans.findings.filter(({ isExpected }) => !isExpected) };
}

/**
 * One plan for each defect that broke a promise.
 *
 * @param isKept leaves out what is known already: then one that shows the defect in another way takes its place, if any
 * does
 */
export function plansOfFailures(
  { findings, planOf: plan }: FindingPlans,
  isKept: (finding: Finding) => boolean = () => false,
): FoundPlan[] {
  const failures = findings.filter(({ isExpected, kind }) => !isExpected && kind === "violation");
  const chosen = groupFindings(failures).flatMap((group) => {
    const ways = [group, ...groupFingerprints(group.findings)].map(({ finding }) => finding);
    return ways.find((finding) => !isKept(finding)) ?? [];
  });
  return withPlans(chosen, plan);
}

function withPlans(findings: readonly Finding[], planOfFinding: FindingPlans["planOf"]): FoundPlan[] {
  return findings.flatMap((finding) => {
    const plan = planOfFinding(finding);
    return plan === null ? [] : [{ finding, plan }];
  });
}

/** If the disk cannot be written to, the files are missing, and the report is complete. */
async function savePlans(
  { process: { stderr } }: CliContext,
  { findings, planOf: plan }: FindingPlans,
  folder: string,
): Promise<string[]> {
  const { files, problem } = await writePlans(findings, folder, plan);
  if (problem !== null) {
    const advice = "the commands above work without them; --reports DIR writes them elsewhere";
    printLines(stderr, [writeProblem(folder, problem, advice)]);
  }
  return files.length === 0
    ? []
    : [visible(`${counted(files.length, "plan")} in ${folder}/ to edit and replay`)];
}

async function savePages(
  { process }: CliContext,
  { findings, planOf: plan, fileOf }: FindingPlans,
  { reports, strict }: RunFlags,
): Promise<string[]> {
  const found = withPlans(findings, plan);
  try {
    const count = await writePages(found, reports, { isStrict: strict, fileOf });
    const lacking = new Set(found.map(({ finding }) => pageFileName(finding))).size - count;
    if (lacking > 0) {
      const why = "such a run does not end, or needs more memory than Node.js may take";
      const advice = "NODE_OPTIONS=--max-old-space-size=8000 allows 8 GB";
      printLines(process.stderr, [`${counted(lacking, "HTML report")} could not be made: ${why}; ${advice}`]);
    }
    return count === 0
      ? []
      : [visible(`${counted(count, "HTML report")} in ${reports}/ to open in a browser`)];
  } catch (error) {
    printLines(process.stderr, [writeProblem(reports, error)]);
    return [];
  }
}

/** Shrinks unexpected failures only. */
async function saveShrunk(
  { process, takeOver }: CliContext,
  plans: FindingPlans,
  folder: string,
): Promise<string[]> {
  const interrupt = catchInterrupt(process, takeOver);
  try {
    return await shrinkFindings(plansOfFailures(plans), folder, plans.registry, interrupt.signal);
  } finally {
    interrupt.release();
  }
}
