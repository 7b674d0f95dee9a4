import { existsSync } from "node:fs";
import { join } from "node:path";
import { renderFailures } from "../../campaign/report/campaign/findings.ts";
import { findingCommand } from "../../campaign/report/campaign/cases.ts";
import { type FindingGroup, groupFindings } from "../../campaign/search/finding-groups.ts";
import type { Finding } from "../../campaign/search/findings.ts";
import { pageFileName, planFileName, writePlans } from "../../campaign/search/plan-files.ts";
import { type CliContext, pageFor, printLines } from "../context.ts";
import { writeProblem } from "../write-problem.ts";
import type { FindingPlans } from "./save-findings.ts";
import { shrinkFindings, shrunkFileName } from "./shrink-findings.ts";
import { type FoundPlan, writePages } from "./write-pages.ts";

export interface KeepOptions {
  readonly folder: string;
  readonly isStrict: boolean;
  readonly invariantFiles: readonly string[];
  readonly signal: AbortSignal;
  /** Causes that were printed, and names of files that were tried, so that none is twice. This function adds to them. */
  readonly done: Set<string>;
}

/** Shrinks no more than this at a time, because no seeds run meanwhile. The others have their turn next time. */
const SHRUNK_AT_ONCE = 3;

/**
 * Keeps a plan, a page and a shrunk plan for each cause of failures, and prints the causes that are new. What the folder
 * already has stays as it is, so an interrupted hunt goes on where it was.
 */
export async function keepCauses(
  context: CliContext,
  plans: FindingPlans,
  options: KeepOptions,
): Promise<void> {
  const { stdout, stderr, env } = context.process;
  const { folder, isStrict, invariantFiles, signal, done } = options;
  const isThere = (name: string): boolean => existsSync(join(folder, name));
  const groups = groupFindings(plans.findings.filter(({ isExpected }) => !isExpected));
  const keptOf = ({ finding, findings }: FindingGroup): Finding | undefined =>
    [finding, ...findings].find((each) => isThere(planFileName(each)));
  /** Those of a kind of file that is missing. Each is tried once, since some runs cannot have one. */
  const lacking = (kept: readonly Finding[], nameOf: (finding: Finding) => string): FoundPlan[] =>
    kept.flatMap((finding) => {
      if (isThere(nameOf(finding)) || done.has(nameOf(finding))) return [];
      const plan = plans.planOf(finding);
      return plan === null ? [] : [{ finding, plan }];
    });

  const fresh = groups.filter((group) => keptOf(group) === undefined && !done.has(group.id));
  const commandOf = (finding: Finding): string =>
    findingCommand(finding, plans.fileOf(finding), invariantFiles);
  printLines(stdout, renderFailures(fresh, commandOf, pageFor(stdout, env)));
  const examples = fresh.map(({ finding }) => finding);
  const { problem } = await writePlans(examples, folder, plans.planOf);
  if (problem !== null) {
    printLines(stderr, [writeProblem(folder, problem, "the hunt goes on and tries again later")]);
    return;
  }
  for (const { id } of fresh) done.add(id);

  const kept = groups.flatMap((group) => keptOf(group) ?? []);
  const withoutPage = lacking(kept, pageFileName);
  try {
    await writePages(withoutPage, folder, { fileOf: plans.fileOf, isStrict });
    for (const { finding } of withoutPage) done.add(pageFileName(finding));
  } catch (error) {
    printLines(stderr, [writeProblem(folder, error)]);
  }

  const shrunkName = (finding: Finding): string => shrunkFileName(finding, finding.name);
  const toShrink = groups
    .filter(({ findings }) => !findings.some((finding) => isThere(shrunkName(finding))))
    .flatMap((group) => keptOf(group) ?? [])
    .filter(({ kind }) => kind === "violation");
  const next = lacking(toShrink, shrunkName).slice(0, SHRUNK_AT_ONCE);
  printLines(stdout, await shrinkFindings(next, folder, plans.registry, signal));
  if (signal.aborted) return;
  for (const { finding } of next) done.add(shrunkName(finding));
}
