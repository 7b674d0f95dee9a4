/** Shrinks and explains a failure with the commands that a user would run, which use the unchanged build. */
import { spawnSync } from "node:child_process";
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { ownCommand } from "../../sim/campaign/report/text/command-line.ts";
import { registry } from "../../sim/cli/known.ts";
import type { FailingPlan } from "../../sim/engine/failure/failure.ts";
import { writeFileWholeSync } from "../../sim/engine/files/write-file.ts";
import { readPlan } from "../../sim/engine/plan/load/load-file.ts";
import { planText } from "../../sim/engine/plan/plan-text.ts";
import { namesOf } from "../../sim/engine/registry/registry.ts";
import type { Found } from "./found.ts";

export interface Explained {
  /** The output of `cache-sim explain`, and of `cache-sim shrink` if that failed. */
  readonly text: string;
  /** What the experiments at the base commit have shown. */
  readonly baseNote: string | null;
  readonly page: string | null;
  readonly command: string;
}

/** The files that a failure leaves in the reports folder. */
const FILES = { plan: "failure.plan.json", shrunk: "failure.shrunk.plan.json", page: "failure.html" };

/** The work is limited by numbers of runs, so that a busy computer gives the same explanation. */
const CANDIDATES = "600";
/** A fuzzer's runs are slow, and shrinking only has to find the one operation that started it. */
const CANDIDATES_OF_FUZZER = "20";
const RERUNS = "10";
/** The real time for shrinking, and again for explaining, if the runs are very slow. */
const TIME_BUDGET = "90s";

export function clearReports(reports: string): void {
  for (const name of Object.values(FILES)) rmSync(join(reports, name), { force: true });
}

function cacheSim(words: readonly string[], commit: string | null = null): string {
  const env = { ...process.env, ...(commit !== null && { CACHE_SIM_CHANGED_SINCE: commit }) };
  const args = ["bin/cache-sim.js", ...words, "--time-budget", TIME_BUDGET];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { env, encoding: "utf8" });
  return status === 0 ? stdout : `${stdout}${stderr}`;
}

/** The shrunk plan, or the whole one if shrinking has failed. */
export interface Shrunk {
  readonly plan: FailingPlan;
  readonly file: string;
  /** The output of `cache-sim shrink` if it has failed, or else "". */
  readonly problem: string;
}

export function shrinkFailure({ plan, kind }: Found, reports: string): Shrunk | null {
  if (plan === null) return null;
  const [whole, file] = [join(reports, FILES.plan), join(reports, FILES.shrunk)];
  writeFileWholeSync(whole, planText(plan));
  const candidates = kind === "fuzzer" ? CANDIDATES_OF_FUZZER : CANDIDATES;
  const output = cacheSim(["shrink", whole, "--out", file, "--candidates", candidates]);
  const loaded = readPlan(file, namesOf(registry));
  if (!loaded.ok) return { plan, file: whole, problem: output };
  return { plan: { ...loaded.value, failure: loaded.value.failure ?? plan.failure }, file, problem: "" };
}

/** @param commit the commit with which `explain` compares the sources, to mark the changed code */
export function explainFailure(
  { command }: Found,
  shrunk: Shrunk | null,
  reports: string,
  commit: string | null,
): Omit<Explained, "baseNote"> {
  if (shrunk === null) return { text: "", page: null, command };
  const page = join(reports, FILES.page);
  const explanation = cacheSim(["explain", shrunk.file, "--html", page, "--runs", RERUNS], commit);
  return {
    text: `${shrunk.problem}\n${explanation}`.trim(),
    page: existsSync(page) ? page : null,
    command: ownCommand("replay", shrunk.file),
  };
}
