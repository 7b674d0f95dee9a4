/**
 * Detects what must be built or generated before a program can start, and suggests the command that does it.
 */
import { existsSync, readdirSync } from "node:fs";
import { checkProgram } from "../../nodejs/program/check-program.ts";
import { ProgramError } from "../../nodejs/program/program-error.ts";
import { resolveInProject } from "../../nodejs/program/resolve/resolve.ts";
import { leavesOf } from "../../workloads/openapi/json.ts";
import { type App, isFile } from "../draft.ts";
import type { Question } from "../questions.ts";
import { packageOf } from "./locate.ts";
import { installedFolder, readJson, readManifest } from "./manifest.ts";
import { prismaQuestion } from "./prisma.ts";
import { commandIn, scriptCommand, siblingsOf } from "./workspace.ts";
import { dirname, join, relative } from "../../nodejs/host/paths.ts";

const BUILD_SCRIPTS = [/^build$/, /^compile$/, /^build:(?:server|backend|api|prod|ts)$/];
const GENERATING_SCRIPT = /^(?!.*migrat)(?:.*[:-])?(?:gen|generate|codegen|tsoa)(?:[:-].*)?$/;
/** Packages whose native addon is compiled or downloaded by an install script. */
const ADDONS = ["bcrypt", "argon2", "better-sqlite3"];

const askToBuild = (problem: string, commands: readonly string[]): Question => ({
  problem,
  ways: ["build"],
  choices: commands,
});

function scriptsLike(root: string, folder: string, patterns: readonly RegExp[]): string[] {
  const names = [...readManifest(folder).scripts.keys()];
  return patterns
    .flatMap((pattern) => names.filter((name) => pattern.test(name)))
    .map((name) => scriptCommand(root, folder, name));
}

export const buildCommands = (root: string, folder: string): string[] =>
  [...new Set([folder, root])].flatMap((each) => scriptsLike(root, each, BUILD_SCRIPTS));

/**
 * Builds the prompt that asks the user to build the project, because the start command needs the missing file
 * `output`.
 */
export function buildQuestion(root: string, output: string): Question {
  return askToBuild(
    `the start needs ${relative(root, output)}, which is not built, and whose source was not found`,
    buildCommands(root, packageOf(dirname(output)) ?? root),
  );
}

function unbuiltSiblings(root: string, { folder }: App): Question | undefined {
  const unbuilt = siblingsOf(folder).filter((each) => {
    const { main, exports } = readJson(join(each, "package.json"));
    const entries = leavesOf(exports ?? main)
      .map(([, path]) => String(path).replace(/\/[^/]*\*.*/, ""))
      .filter((path) => !/\.d\.[cm]?ts$|\.json$/.test(path));
    const isThere = (path: string): boolean =>
      existsSync(join(each, path)) || resolveInProject(join(each, path), join(each, "index.js")) !== null;
    return entries.length > 0 && !entries.some(isThere);
  });
  const commands = unbuilt.flatMap((each) => scriptsLike(root, each, BUILD_SCRIPTS).slice(0, 1));
  if (commands.length === 0) return undefined;
  return askToBuild(
    `it needs packages of the workspace that are not built: ${unbuilt.map((each) => relative(root, each)).join(", ")}`,
    [commands.join(" && ")],
  );
}

function unbuiltAddons(root: string, { folder }: App): Question | undefined {
  const hasAddon = (path: string): boolean =>
    readdirSync(path, { recursive: true, encoding: "utf8" }).some((name) => name.endsWith(".node"));
  const names = ADDONS.filter((name) => {
    const path = installedFolder(folder, name);
    return path !== undefined && isFile(join(path, "binding.gyp")) && !hasAddon(path);
  });
  return names.length === 0
    ? undefined
    : askToBuild(`the install script of ${names.join(" and ")} has not run, so its addon is missing`, [
        commandIn(root, folder, `npm rebuild ${names.join(" ")}`),
      ]);
}

/** Whether the problem is that only the project's own compiler can handle its sources. */
export const needsCompiler = ({ problem }: Question): boolean =>
  problem.includes("run the compiled JavaScript");

/** Suggests a code generation or build script if one of the program's own files fails to load. */
function unloadable(root: string, { folder, launch: { program } }: App): Question | undefined {
  try {
    if (isFile(program)) checkProgram(program, {}, {});
    return undefined;
  } catch (error) {
    if (!(error instanceof ProgramError)) throw error;
    const isMissing = /Could not resolve|leads to no file|"imports" of|it is built/.test(error.message);
    if (!isMissing && !needsCompiler(askToBuild(error.message, []))) return undefined;
    const commands = scriptsLike(root, folder, [...(isMissing ? [GENERATING_SCRIPT] : []), ...BUILD_SCRIPTS]);
    return commands.length === 0 ? undefined : askToBuild(error.message.replaceAll(`${root}/`, ""), commands);
  }
}

/** Returns a question for each missing build or generation step, likeliest cause first. */
export function preparationsOf(root: string, apps: readonly App[]): Question[] {
  const found = apps.flatMap((app) =>
    [prismaQuestion, unbuiltSiblings, unloadable, unbuiltAddons].flatMap((find) => find(root, app) ?? []),
  );
  return [...new Map(found.map((each) => [each.problem, each])).values()];
}
