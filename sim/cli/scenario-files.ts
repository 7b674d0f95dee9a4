import { existsSync, readdirSync, statSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { didYouMean } from "../engine/text/suggest.ts";
import { shippedFile, shippedFolder } from "../engine/files/shipped-files.ts";
import { UsageError } from "./usage-error.ts";
import { isTrialScenario, type TrialScenario } from "../campaign/trials/trials.ts";

const EXTENSION = /\.ya?ml$/i;

/** Where a user keeps scenarios, from the current folder. */
const OWN = "scenarios";

/** The user's own scenarios, or else those that come with the tool. */
function usualFiles(cwd: string): string[] {
  const own = filesIn(OWN, cwd);
  return own.length > 0 ? own : filesIn(shippedFolder(OWN, cwd), cwd);
}

/** Every scenario that has a name: the user's own, and those that come with the tool if no other is called so. */
export function namedFiles(cwd: string): string[] {
  const files = [...filesIn(shippedFolder(OWN, cwd), cwd), ...filesIn(OWN, cwd)];
  return [...new Map(files.map((file) => [nameOf(file), file])).values()].sort((one, other) =>
    nameOf(one) < nameOf(other) ? -1 : 1,
  );
}

/** The scenarios in the user's folder. */
export function ownScenarioFiles(cwd: string): string[] {
  return filesIn(OWN, cwd);
}

/** Where the user's own regressions are kept. */
export function regressionFolder(): string {
  return join(OWN, "regressions");
}

/** Those, and the ones that come with the tool for whoever runs its scenarios. */
export function regressionFolders(cwd: string): string[] {
  if (filesIn(OWN, cwd).length > 0) return [regressionFolder()];
  return [regressionFolder(), shippedFolder(regressionFolder(), cwd)];
}

/** The scenario files of a folder, in the order of their names; none when there is no such folder. */
export function filesIn(folder: string, cwd: string): string[] {
  if (!isFolder(resolve(cwd, folder))) return [];
  return readdirSync(resolve(cwd, folder))
    .filter((name) => EXTENSION.test(name))
    .sort()
    .map((name) => join(folder, name));
}

/**
 * The file that a word on the command line means: a path, or the name of a scenario. A file that does not exist is left
 * to the loader, which says so.
 */
export function scenarioFile(word: string, cwd: string): string {
  const isName = !EXTENSION.test(word) && !/[/\\]/.test(word) && !existsSync(resolve(cwd, word));
  if (!isName) return shippedFile(word, cwd) ?? word;
  const file = scenarioCalled(word, cwd);
  if (file !== undefined) return file;
  const meant = didYouMean(word, namedFiles(cwd).map(nameOf));
  throw new UsageError(`no scenario is called "${word}" (cache-sim list --full shows them all)${meant}`);
}

/** The file of the scenario with that name, if there is one. */
export function scenarioCalled(name: string, cwd: string): string | undefined {
  return namedFiles(cwd).find((file) => nameOf(file) === name);
}

/** The scenario of trials that a word means, if any. They have no file, and a scenario of the user's may have taken the name. */
export function trialScenarioCalled(word: string, cwd: string): TrialScenario | undefined {
  return isTrialScenario(word) && scenarioCalled(word, cwd) === undefined ? word : undefined;
}

/** The files that the words mean; the usual ones when there is no word. */
export function scenarioFiles(words: readonly string[], cwd: string): string[] {
  if (words.length === 0) return usualFiles(cwd);
  const files = words.flatMap((word) => {
    if (word.includes("*")) return matchingFiles(word, cwd);
    if (!isFolder(resolve(cwd, word))) return [scenarioFile(word, cwd)];
    const inside = filesIn(word, cwd);
    if (inside.length === 0) throw new UsageError(`${word}: no scenario (*.yaml) in this folder`);
    return inside;
  });
  return [...new Map(files.map((file) => [resolve(cwd, file), file])).values()];
}

/** The scenarios whose names match; a star stands for any characters. */
function matchingFiles(pattern: string, cwd: string): string[] {
  const form = pattern.split("*").map((part) => part.replaceAll(/[^\w-]/g, "\\$&"));
  const matcher = new RegExp(`^${form.join(".*")}$`);
  const found = namedFiles(cwd).filter((file) => matcher.test(nameOf(file)));
  if (found.length > 0) return found;
  throw new UsageError(`no scenario matches "${pattern}" (cache-sim list --full shows them all)`);
}

function nameOf(file: string): string {
  return basename(file).replace(EXTENSION, "");
}

function isFolder(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

/** Where `--save` writes. An existing regression stays, since nobody could restore its story. */
export function newRegressionFile(name: string, mayReplace: boolean): string {
  const file = join(regressionFolder(), `${name}.json`);
  if (!existsSync(file) || mayReplace) return file;
  throw new UsageError(`${file} exists: choose another name, or replace it with --force`);
}
