import { existsSync, readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { AbortedError } from "../../kernel/kernel.ts";
import { commandLine } from "../../report/text/command-line.ts";
import { counted } from "../../report/text/units.ts";
import { visible } from "../../report/text/visible.ts";
import { readPlan } from "../../plan/load/load-file.ts";
import { run } from "../../run/run.ts";
import { findingIdentity } from "../../campaign/finding-groups.ts";
import { type Finding, reasonOf } from "../../campaign/findings.ts";
import type { EndCheck } from "../../campaign/require-end.ts";
import { fingerprintOf } from "../../shrink/signature.ts";
import { namesOf, optionsFor } from "../../registry/registry.ts";
import { planFileName } from "../../campaign/plan-files.ts";
import { planText } from "../../plan/plan-text.ts";
import { makeFolder, writeFileWhole } from "../../files/write-file.ts";
import { type CliContext, pageFor, printLines } from "../context.ts";
import { registry as known } from "../known.ts";
import { UsageError } from "../usage-error.ts";
import { registryFor } from "../user-policies.ts";
import { writeProblem } from "../write-problem.ts";
import type { FoundPlan } from "./write-pages.ts";

/** A plan that still fails, perhaps in another way than before. */
export interface CorpusFailure {
  readonly file: string;
  readonly summary: string;
  /** What it breaks, as `findingIdentity` tells findings apart. */
  readonly identities: readonly string[];
}

/** The name of a plan that a campaign with `--strict` has added. */
const STRICT_NAME = /\.strict(\.\d+)?\.plan\.json$/;

/**
 * A folder of plans that failed, kept from one campaign to the next: they are run first, and those that pass by now
 * are taken out. @returns those that still fail
 */
export async function runCorpus(
  { process }: CliContext,
  folder: string,
  isStrict: boolean,
  signal: AbortSignal,
  endCheck: EndCheck,
): Promise<readonly CorpusFailure[]> {
  const page = pageFor(process.stdout, process.env);
  const files = await plansIn(folder);
  const failing: CorpusFailure[] = [];
  let fixedCount = 0;
  for (const file of files) {
    if (signal.aborted) break;
    const verdict = await verdictOn(join(folder, file), isStrict, signal, endCheck);
    if (verdict === "stopped") break;
    if (verdict === "strict only") continue;
    if (verdict === null) {
      const problem = takeOut(join(folder, file));
      if (problem === null) fixedCount++;
      else printLines(process.stderr, [problem]);
      continue;
    }
    failing.push(verdict);
    printLines(process.stdout, [
      page.style.bad(visible(`${file}: ${verdict.summary}`)),
      `  ${page.style.command(commandLine(["npx", "cache-sim", "replay", join(folder, file)]))}`,
    ]);
  }
  if (files.length > 0) {
    const fixed = fixedCount === 0 ? "" : `; removed ${counted(fixedCount, "plan")} (fixed)`;
    const style = failing.length === 0 ? page.style.good : page.style.bad;
    printLines(process.stdout, [
      style(visible(`${counted(files.length, "plan")} of ${folder}/: ${failing.length} still fail${fixed}`)),
      "",
    ]);
  }
  return failing;
}

/** Why a plan fails; null if it passes, and "strict only" if it would still fail the strict campaign that added it. */
async function verdictOn(
  file: string,
  isStrict: boolean,
  signal: AbortSignal,
  endCheck: EndCheck,
): Promise<CorpusFailure | "stopped" | "strict only" | null> {
  const failure = (summary: string, identities: readonly string[] = []): CorpusFailure => {
    return { file, summary, identities };
  };
  const loaded = readPlan(file, namesOf(known));
  if (!loaded.ok) return failure("cannot be read; replay it to see why");
  const plan = loaded.value;
  try {
    const registry = await registryFor([plan.policy], {
      invariants: plan.invariants,
      releases: [plan.releases],
    });
    await endCheck.requireEnd(plan);
    const options = { ...optionsFor(registry, plan), isAborted: () => signal.aborted };
    const { violations, record } = await run(plan, options);
    const whyExpected = reasonOf(registry, plan, isStrict);
    const failures = violations.filter((violation) => whyExpected(violation) === null);
    const [first] = failures;
    if (first === undefined) return violations.length > 0 && STRICT_NAME.test(file) ? "strict only" : null;
    const { policy, scenario } = plan;
    const identities = failures.map((each) => {
      const { invariant: name, shape } = fingerprintOf(policy, each, record.history);
      return findingIdentity({ kind: "violation", policy, name, shape, scenario });
    });
    return failure(first.summary, identities);
  } catch (error) {
    if (error instanceof AbortedError) return "stopped";
    const message = error instanceof Error ? error.message : String(error);
    return failure(`the run could not end: ${message}`);
  }
}

/** @returns a line for the user when the file cannot be removed */
function takeOut(file: string): string | null {
  try {
    rmSync(file, { force: true });
    return null;
  } catch (error) {
    return writeProblem(file, error);
  }
}

/** Whether a failing plan of the corpus already shows a finding, in the same way. */
export function isInCorpus(failing: readonly CorpusFailure[]): (finding: Finding) => boolean {
  const kept = new Set(failing.flatMap(({ identities }) => identities));
  return (finding) => kept.has(findingIdentity(finding));
}

/** Adds plans to a folder. @returns a line for the user when that was not possible */
export async function addToCorpus(
  folder: string,
  found: readonly FoundPlan[],
  isStrict: boolean,
): Promise<string | null> {
  // One plan may show several findings.
  for (const [name, plan] of new Map(found.map((each) => [planFileName(each.plan), each.plan]))) {
    const file = freePath(join(folder, isStrict ? name.replace(/\.plan\.json$/, ".strict$&") : name));
    try {
      await writeFileWhole(file, planText(plan));
    } catch (error) {
      return writeProblem(file, error);
    }
  }
  return null;
}

/** After a change of its scenario, a seed stands for another plan than the one that the folder has under its name. */
function freePath(wanted: string): string {
  let path = wanted;
  for (let number = 2; existsSync(path); number++) path = wanted.replace(/\.plan\.json$/, `.${number}$&`);
  return path;
}

async function plansIn(folder: string): Promise<string[]> {
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true) {
    try {
      await makeFolder(folder);
    } catch (error) {
      throw new UsageError([writeProblem(folder, error)]);
    }
    return [];
  }
  return readdirSync(folder)
    .filter((name) => name.toLowerCase().endsWith(".plan.json"))
    .sort();
}
