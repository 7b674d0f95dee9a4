/**
 * Explains the shrunk plans of a campaign for its report, from which CI writes the job's summary. Services
 * have their own diagnosis.
 */
import { join } from "node:path";
import { summaryText } from "../../../../campaign/report/campaign/group-text.ts";
import { fittedStory } from "../../../../campaign/report/run/explain-report.ts";
import { describerOf } from "../../../../campaign/report/run/explanation.ts";
import { comparisonText, diffLines } from "../../../../campaign/report/run/edit-text.ts";
import { factTexts } from "../../../../campaign/report/run/fact-text.ts";
import { listedParts, partText } from "../../../../campaign/report/run/part-text.ts";
import { ownCommand } from "../../../../campaign/report/text/command-line.ts";
import { plainPage } from "../../../../campaign/report/text/page.ts";
import { SCREEN } from "../../../../campaign/report/text/screen.ts";
import { visible } from "../../../../campaign/report/text/visible.ts";
import type { Diagnosis } from "../../../../campaign/search/diagnosis.ts";
import { groupFailures } from "../../../../campaign/search/finding-groups.ts";
import type { Finding } from "../../../../campaign/search/findings.ts";
import { shrunkFileName } from "../../../../campaign/search/plan-files.ts";
import { reportStore } from "../../../../campaign/search/plan-store.ts";
import { explainWatched } from "../../../../campaign/search/watched-trials.ts";
import { AbortedError } from "../../../../engine/kernel/kernel.ts";
import { readPlan } from "../../../../engine/plan/load/load-file.ts";
import { namesOf, optionsFor, type Registry } from "../../../../engine/registry/registry.ts";
import { type CliContext, printLines } from "../../../context.ts";
import { catchInterrupt } from "../../../interrupt.ts";
import { writeExplainedPage } from "../../explain/explained-page.ts";
import type { FindingPlans } from "../run-types.ts";

/** At most this many findings are explained, each within the budget and with the reruns below. */
const EXPLAINED_MAX = 3;
const TIME_MS_MAX = 6000;
const RERUNS = 10;

/** Explains the findings whose shrunk plans are in the folder, and writes a page beside each plan. */
export async function explainFindings(
  { process, takeOver }: CliContext,
  { registry, findings }: FindingPlans,
  folder: string,
): Promise<Diagnosis[]> {
  const store = reportStore(folder);
  const shrunk = groupFailures(findings).flatMap(
    (group) =>
      [group.finding, ...group.findings].find((each) => store.has(shrunkFileName(each, each.name))) ?? [],
  );
  const interrupt = catchInterrupt(process, takeOver);
  const diagnoses: Diagnosis[] = [];
  try {
    for (const finding of shrunk.slice(0, EXPLAINED_MAX)) {
      const file = join(folder, shrunkFileName(finding, finding.name));
      const diagnosis = await diagnose(finding, file, registry, interrupt.signal).catch((error: Error) => {
        // The report must be written in any case.
        if (!(error instanceof AbortedError))
          printLines(process.stderr, [visible(`${file} was not explained: ${error.message}`)]);
        return null;
      });
      if (diagnosis !== null) diagnoses.push(diagnosis);
      if (interrupt.signal.aborted) break;
    }
  } finally {
    interrupt.release();
  }
  return diagnoses;
}

/** Returns null if the plan passes. */
async function diagnose(
  { scenario, policy, seed, name, summary: example }: Finding,
  file: string,
  registry: Registry,
  signal: AbortSignal,
): Promise<Diagnosis | null> {
  const loaded = readPlan(file, namesOf(registry));
  if (!loaded.ok) throw new Error("it is not a valid plan");
  const plan = loaded.value;
  const isMeant = ({ invariant }: { readonly invariant: string }): boolean => invariant === name;
  const options = { registry, isMeant, runs: RERUNS, timeMsMax: TIME_MS_MAX, signal };
  const explained = await explainWatched(plan, options, { signal });
  if (explained === null) return null;

  const page = file.replace(/\.plan\.json$/, ".html");
  const command = ownCommand("replay", file);
  const problems = await writeExplainedPage(page, explained, { registry, command });
  const screen = { ...plainPage, width: SCREEN.width, isBrief: true };
  const { violation, facts = [] } = explained;
  const edit = facts.find((fact) => fact.kind === "edit");
  const [edited] = edit?.lines ?? [];
  const needed = listedParts(explained).filter(({ isNecessary }) => isNecessary);
  const parts = needed.map((part) => partText(part, explained, true));
  return {
    scenario,
    policy,
    seed,
    name,
    example,
    source: edited === undefined ? null : { file: edited.file, line: edited.line },
    ...(edit && { edit: { text: comparisonText(edit), diff: diffLines(edit) } }),
    steps: fittedStory(explained, describerOf(optionsFor(registry, plan).system), screen).opening,
    isDiagram: true,
    explanation: null,
    isCertain: true,
    notes: [
      ...factTexts({ ...explained, facts: facts.filter((fact) => fact !== edit) }),
      ...(parts.length === 0 ? [] : [`The shrunk plan needs these parts to fail: ${parts.join("; ")}.`]),
    ],
    summary: summaryText({ summary: violation.summary, violation }),
    shrunk: { operationCount: plan.operations.length, faultCount: plan.faults.length },
    plan: file,
    ...(problems.length === 0 && { page }),
  };
}
