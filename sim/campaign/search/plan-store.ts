/** Failing plans on disk. They have four locations: reports, regressions, a corpus, and `failing-plans/` beside a test. */
import { createHash } from "node:crypto";
import { existsSync, readdirSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Plan } from "../../engine/contract/plan.ts";
import { writeFileWholeSync } from "../../engine/files/write-file.ts";
import { planText } from "../../engine/plan/plan-text.ts";

/** A folder of plans. Each file is written whole or not at all, and an error of the disk is thrown. */
export interface PlanStore {
  readonly folder: string;
  /** The paths of its plans, sorted by name. Empty if the folder does not exist. */
  files(): string[];
  has(name: string): boolean;
  /** @returns the path of the file */
  keep(name: string, plan: Plan): string;
  remove(file: string): void;
}

const PLAN = /\.plan\.json$/i;

/** The folder of `--reports`, or that of a hunt. A plan replaces an earlier one of its name. */
export function reportStore(folder: string): PlanStore {
  return {
    folder,
    files: () => filesIn(folder, PLAN),
    has: (name) => existsSync(join(folder, name)),
    keep(name, plan) {
      writeFileWholeSync(join(folder, name), planText(plan));
      return join(folder, name);
    },
    remove: (file) => rmSync(file, { force: true }),
  };
}

/** The plan of each finding of services, as `ID.plan.json`. It says which invariant it breaks, so it can be copied to the regressions. */
export const findingStore = (reports: string): PlanStore => reportStore(join(reports, "findings"));

/** Plans with an expected result, each in `NAME.json`. */
export function regressionStore(folder: string): PlanStore {
  return { ...reportStore(folder), files: () => filesIn(folder, /\.json$/i) };
}

/** The name of a plan that a campaign with `--strict` has added to a corpus. */
export const STRICT_NAME = /\.strict(\.\d+)?\.plan\.json$/;

/** The folder of `--corpus`. No plan replaces another: after a change of its scenario, a seed stands for another plan. */
export function corpusStore(folder: string, isStrict: boolean): PlanStore {
  const store = reportStore(folder);
  return {
    ...store,
    keep(name, plan) {
      const wanted = isStrict ? name.replace(PLAN, ".strict$&") : name;
      let free = wanted;
      for (let number = 2; store.has(free); number++) free = wanted.replace(PLAN, `.${number}$&`);
      return store.keep(free, plan);
    },
  };
}

const TEST_NAME_MAX = 80;
const DIGEST_LENGTH = 8;
/** No name of a test leaves a full stop in that of its folder, so this ending is always a digest. */
const DIGEST = new RegExp(`\\.[0-9a-f]{${DIGEST_LENGTH}}$`);

/** The folder for the plans of a test. It ends with a digest of the name, unless that is short and in ASCII. */
export function keptFolder(testFile: string, testName: string): string {
  const words = testName.toLowerCase().replaceAll(/[^a-z0-9]+/g, "-");
  const name = words.slice(0, TEST_NAME_MAX).replaceAll(/^-+|-+$/g, "");
  const folder = join(dirname(testFile), "failing-plans", name === "" ? "unnamed" : name);
  if (words.length <= TEST_NAME_MAX && /^\p{ASCII}*$/u.test(testName)) return folder;
  return `${folder}.${createHash("sha256").update(testName).digest("hex").slice(0, DIGEST_LENGTH)}`;
}

/** The plans that made a test fail. If the folder is committed, other developers run them too. */
export function testStore(folder: string): PlanStore {
  const store = reportStore(folder);
  return {
    ...store,
    // Earlier versions kept them in the folder without the digest.
    files: () => [...new Set([folder, folder.replace(DIGEST, "")])].flatMap((each) => filesIn(each, PLAN)),
    keep(name, plan) {
      writeFileWholeSync(join(dirname(folder), ".gitignore"), "# Pages of runs. Commit the plans.\n*.html\n");
      return store.keep(name, plan);
    },
    remove(file) {
      store.remove(file);
      keepPage(file, null);
      if (readdirSync(dirname(file)).length === 0) rmSync(dirname(file), { recursive: true });
    },
  };
}

/**
 * Writes the page of a run beside its plan.
 *
 * @param page null if the run has none: an earlier page would show another run, and is removed
 * @returns the path of the page
 */
export function keepPage(planFile: string, page: string | null): string {
  const file = `${planFile.replace(PLAN, "")}.html`;
  if (page === null) rmSync(file, { force: true });
  else writeFileWholeSync(file, page);
  return file;
}

function filesIn(folder: string, ending: RegExp): string[] {
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true) return [];
  return readdirSync(folder)
    .filter((name) => ending.test(name))
    .sort()
    .map((name) => join(folder, name));
}
