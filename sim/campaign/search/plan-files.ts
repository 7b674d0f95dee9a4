import { createHash } from "node:crypto";
import { join } from "node:path";
import type { Plan } from "../../engine/contract/plan.ts";
import type { Finding } from "./findings.ts";
import { planText } from "../../engine/plan/plan-text.ts";
import { writeFileWhole } from "../../engine/files/write-file.ts";

export interface WrittenPlans {
  /** The paths of the written files: one for each plan, even if it shows several problems. */
  readonly files: readonly string[];
  /** Why writing stopped. Null if everything was written. */
  readonly problem: Error | null;
}

/**
 * Writes the plan of each finding's seed to a folder.
 *
 * @param planOf draws the plan of a finding again; returns null if that is impossible
 */
export async function writePlans(
  findings: readonly Finding[],
  folder: string,
  planOf: (finding: Finding) => Plan | null,
): Promise<WrittenPlans> {
  const byName = new Map(findings.map((finding) => [planFileName(finding), finding]));
  const files: string[] = [];
  for (const [name, finding] of byName) {
    const plan = planOf(finding);
    if (plan === null) continue;
    try {
      const path = join(folder, name);
      await writeFileWhole(path, planText(plan));
      files.push(path);
    } catch (error) {
      return { files, problem: error as Error };
    }
  }
  return { files, problem: null };
}

/** The file name of a run's page, which is in the same folder as its plan. */
export function pageFileName(run: Pick<Finding, "scenario" | "policy" | "seed">): string {
  return planFileName(run).replace(/\.plan\.json$/, ".html");
}

/** File systems take 255, and what is made of a plan adds to its name. */
const NAME_MAX = 200;

export function planFileName({
  scenario,
  policy,
  seed,
}: Pick<Finding, "scenario" | "policy" | "seed">): string {
  // The name of a policy may be a path.
  const name = `${scenario}-${policy}-${seed}`.replaceAll(/[^A-Za-z0-9._-]+/g, "-");
  return `${fittedFileName(name, seed)}.plan.json`;
}

/** A name that leaves room for an extension. One that is too long ends with its digest and the seed instead. */
export function fittedFileName(name: string, seed: number): string {
  if (name.length <= NAME_MAX) return name;
  const end = `-${createHash("sha256").update(name).digest("hex").slice(0, 8)}-${seed}`;
  return name.slice(0, NAME_MAX - end.length) + end;
}
