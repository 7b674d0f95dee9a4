/**
 * Plans that made a test fail. They are in a folder beside the test, and run first until they pass. If the
 * folder is committed, other developers run them too.
 */
import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { commandLine } from "../report/text/command-line.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { planText } from "../../engine/plan/plan-text.ts";

const FOLDER = "failing-plans";
export const EXTENSION = ".plan.json";
const NAME_LENGTH_MAX = 80;
const DIGEST_LENGTH = 8;
/** No name of a test leaves a full stop in that of its folder, so this ending is always a digest. */
const DIGEST = new RegExp(`\\.[0-9a-f]{${DIGEST_LENGTH}}$`);

/** The folder for the plans of a test. It ends with a digest of the name, unless that is short and in ASCII. */
export function keptFolder(testFile: string, testName: string): string {
  const words = testName.toLowerCase().replaceAll(/[^a-z0-9]+/g, "-");
  const name = words.slice(0, NAME_LENGTH_MAX).replaceAll(/^-+|-+$/g, "");
  const folder = join(dirname(testFile), FOLDER, name === "" ? "unnamed" : name);
  if (words.length <= NAME_LENGTH_MAX && /^\p{ASCII}*$/u.test(testName)) return folder;
  return `${folder}.${createHash("sha256").update(testName).digest("hex").slice(0, DIGEST_LENGTH)}`;
}

/** The plans of a test, with those that earlier versions kept in the folder without the digest. */
export function keptPlans(folder: string): string[] {
  return [...new Set([folder, folder.replace(DIGEST, "")])].flatMap(plansIn);
}

/** Sorted by name. Empty if the folder does not exist. */
function plansIn(folder: string): string[] {
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true) return [];
  return readdirSync(folder)
    .filter((name) => name.toLowerCase().endsWith(EXTENSION))
    .sort()
    .map((name) => join(folder, name));
}

/** Writes a plan and replaces an earlier one of this name. Returns its path. */
export function keepPlan(folder: string, name: string, plan: Plan): string {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(dirname(folder), ".gitignore"), "# Pages of runs. Commit the plans.\n*.html\n");
  const file = join(folder, `${name}${EXTENSION}`);
  writeFileSync(file, planText(plan));
  return file;
}

/** Removes a plan with its page, and the folder if it is then empty. */
export function forgetPlan(file: string): void {
  rmSync(file, { force: true });
  rmSync(`${file.slice(0, -EXTENSION.length)}.html`, { force: true });
  const folder = dirname(file);
  if (readdirSync(folder).length === 0) rmSync(folder, { recursive: true });
}

/** The command that replays a plan. Paths are relative to the folder in which the tests were started. */
export function replayLineOf(file: string): string {
  return commandLine(["npx", "cache-sim", "replay", relative(process.cwd(), file)]);
}
