import { existsSync, readdirSync, rmSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import type { Plan } from "../../engine/contract/plan.ts";
import { commandLine } from "../../campaign/report/text/command-line.ts";
import { counted } from "../../campaign/report/text/units.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import { readPlan } from "../../engine/plan/load/load-file.ts";
import { findingIdentity } from "../../campaign/search/finding-groups.ts";
import { type Finding, reasonOf } from "../../campaign/search/findings.ts";
import type { KeptRun } from "../../engine/regressions/regressions.ts";
import { namesOf, type Registry } from "../../engine/registry/registry.ts";
import { planFileName } from "../../campaign/search/plan-files.ts";
import { planText } from "../../engine/plan/plan-text.ts";
import { makeFolder, writeFileWhole } from "../../engine/files/write-file.ts";
import { type CliContext, pageFor, printLines } from "../context.ts";
import { registry as known } from "../known.ts";
import { UsageError } from "../usage-error.ts";
import { registryFor } from "../user-subjects.ts";
import { writeProblem } from "../write-problem.ts";
import type { RunKept } from "./kept-progress.ts";
import type { FoundPlan } from "./write-pages.ts";

/** A plan that still fails, perhaps in another way than before. */
export interface CorpusFailure {
  readonly file: string;
  readonly summary: string;
  /** What it breaks, as `findingIdentity` tells findings apart. */
  readonly identities: readonly string[];
}

interface ReadyPlan {
  readonly file: string;
  readonly plan: Plan;
  readonly registry: Registry;
}

/** A file of the corpus. One that cannot be loaded has failed. */
type CorpusEntry = ReadyPlan | CorpusFailure;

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
  runKept: RunKept,
): Promise<readonly CorpusFailure[]> {
  const page = pageFor(process.stdout, process.env);
  const files = await plansIn(folder);
  const entries: CorpusEntry[] = [];
  for (const file of files) entries.push(await loadEntry(join(folder, file)));
  const ready = entries.filter((entry) => "plan" in entry);
  const runs = await runKept(
    ready.map(({ plan }) => plan),
    "corpus plan",
  );
  const failing: CorpusFailure[] = [];
  let fixedCount = 0;
  for (const entry of entries) {
    const file = basename(entry.file);
    const verdict = "plan" in entry ? verdictOn(entry, runs[ready.indexOf(entry)], isStrict) : entry;
    if (verdict === "stopped") continue;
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

async function loadEntry(file: string): Promise<CorpusEntry> {
  const loaded = readPlan(file, namesOf(known));
  if (!loaded.ok) return { file, summary: "cannot be read; replay it to see why", identities: [] };
  const plan = loaded.value;
  try {
    const named = { invariants: plan.invariants, releases: [plan.releases] };
    return { file, plan, registry: await registryFor([plan.policy], named) };
  } catch (error) {
    return unfinished(file, error);
  }
}

/** Why a plan fails; null if it passes, and "strict only" if it would still fail the strict campaign that added it. */
function verdictOn(
  { file, plan, registry }: ReadyPlan,
  ran: KeptRun | Error | undefined,
  isStrict: boolean,
): CorpusFailure | "stopped" | "strict only" | null {
  if (ran === undefined) return "stopped";
  if (ran instanceof Error) return unfinished(file, ran);
  const whyExpected = reasonOf(registry, plan, isStrict);
  const failures = ran.broken.filter(({ violation }) => whyExpected(violation) === null);
  const [first] = failures;
  if (first === undefined) return ran.broken.length > 0 && STRICT_NAME.test(file) ? "strict only" : null;
  const { policy, scenario } = plan;
  const identities = failures.map(({ fingerprint: { invariant: name, shape } }) =>
    findingIdentity({ kind: "violation", policy, name, shape, scenario }),
  );
  return { file, summary: first.violation.summary, identities };
}

function unfinished(file: string, error: unknown): CorpusFailure {
  const message = error instanceof Error ? error.message : String(error);
  return { file, summary: `the run could not end: ${message}`, identities: [] };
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
