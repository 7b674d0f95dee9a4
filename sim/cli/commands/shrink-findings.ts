import { basename, join } from "node:path";
import type { Plan } from "../../engine/contract/plan.ts";
import { commandLine } from "../../campaign/report/text/command-line.ts";
import { plainPage } from "../../campaign/report/text/page.ts";
import { counted } from "../../campaign/report/text/units.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import type { Finding } from "../../campaign/search/findings.ts";
import type { Registry } from "../../engine/registry/registry.ts";
import { fittedFileName, planFileName } from "../../campaign/search/plan-files.ts";
import { planText } from "../../engine/plan/plan-text.ts";
import { shrinkWatched } from "../../campaign/search/watched-trials.ts";
import { writeFileWhole } from "../../engine/files/write-file.ts";
import { writeProblem } from "../write-problem.ts";

/** Name of a shrunk plan, which stands beside the original. */
export function shrunkFileName(plan: Pick<Plan, "scenario" | "policy" | "seed">, invariant = ""): string {
  const name = basename(planFileName(plan), ".plan.json");
  // The name of an invariant may be a path.
  const whole = invariant === "" ? name : `${name}-${invariant.replaceAll(/[/\\]/g, "-")}`;
  return `${fittedFileName(whole, plan.seed)}.shrunk.plan.json`;
}

/** Shrinks no more findings than this: after the first fix, users run the campaign again. */
const SHRUNK_MAX = 10;
/** Runs for each finding, less than `cache-sim shrink` takes: seconds rather than minutes. */
const CANDIDATES_MAX = 1000;

/** Shrinks the plans of findings and writes them. @returns a line for each */
export async function shrinkFindings(
  found: readonly { readonly finding: Finding; readonly plan: Plan }[],
  folder: string,
  registry: Registry,
  signal: AbortSignal,
): Promise<string[]> {
  const lines: string[] = [];
  for (const { finding, plan } of found.slice(0, SHRUNK_MAX)) {
    if (signal.aborted) return [...lines, "interrupted: shrink did not reach the other plans"];
    const isMeant = ({ invariant }: { readonly invariant: string }): boolean => invariant === finding.name;
    const shrinking = await shrinkWatched(plan, { registry, isMeant, candidatesMax: CANDIDATES_MAX, signal });
    if (shrinking.kind !== "shrunk") continue;
    const { operations, faults } = shrinking.plan;
    const file = join(folder, shrunkFileName(plan, finding.name));
    const text = `${finding.name} shrunk to ${counted(operations.length, "operation")} and ${counted(faults.length, "fault")}`;
    try {
      await writeFileWhole(file, planText(shrinking.plan));
      lines.push(visible(text), `  ${commandLine(["npx", "cache-sim", "explain", file])}`);
    } catch (error) {
      return [...lines, writeProblem(file, error)];
    }
    const { shrunkStory } = await import("./shrunk-story.ts");
    const story = await shrunkStory(shrinking, registry, plainPage);
    if (story.length > 0) lines.push(...story, "");
  }
  const others = found.length - SHRUNK_MAX;
  if (others > 0) lines.push(`${counted(others, "more plan")} not shrunk: use \`cache-sim shrink\` for each`);
  return lines;
}
