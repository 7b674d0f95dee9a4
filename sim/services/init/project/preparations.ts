/** What has to be built, generated or copied before a program can start, with the command that does it. */
import { existsSync, readdirSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { readUserText } from "../../../engine/files/env-file.ts";
import { checkProgram } from "../../nodejs/program/check-program.ts";
import { ProgramError } from "../../nodejs/program/program-error.ts";
import { packageFolders } from "../../nodejs/program/resolve/packages.ts";
import { resolveInProject } from "../../nodejs/program/resolve/resolve.ts";
import { fieldsOf, leavesOf } from "../../workloads/openapi/json.ts";
import { type App, isFile } from "../draft.ts";
import type { Question } from "../questions.ts";
import { packageOf } from "./locate.ts";
import { readJson, readManifest } from "./manifest.ts";
import { findNamed } from "./own-files.ts";
import { commandIn, scriptCommand, siblingsOf } from "./workspace.ts";

const BUILD_SCRIPTS = [/^build$/, /^compile$/, /^build:(?:server|backend|api|prod|ts)$/];
const GENERATING_SCRIPT = /^(?!.*migrat)(?:.*[:-])?(?:gen|generate|codegen|tsoa)(?:[:-].*)?$/;
const EXAMPLE = /[.-](?:example|sample|dist|template|default)\b/;
/** Their addons are compiled or fetched by an install script. */
const ADDONS = ["bcrypt", "argon2", "better-sqlite3"];

const asked = (problem: string, commands: readonly string[]): Question => ({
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

export function installedFolder(folder: string, name: string): string | undefined {
  return packageFolders(folder)
    .map((each) => join(each, name))
    .find(existsSync);
}

/** @param output a file that a command starts */
export function buildQuestion(root: string, output: string): Question {
  const commands = [...new Set([packageOf(dirname(output)) ?? root, root])].flatMap((folder) =>
    scriptsLike(root, folder, BUILD_SCRIPTS),
  );
  return asked(
    `the start needs ${relative(root, output)}, which is not built, and whose source was not found`,
    commands,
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
  return asked(
    `it needs packages of the workspace that are not built: ${unbuilt.map((each) => relative(root, each)).join(", ")}`,
    [commands.join(" && ")],
  );
}

/** The `schema.prisma` of a package or of one that it depends on. */
export function prismaOf(
  folder: string,
): { readonly owner: string; readonly file: string; readonly text: string } | undefined {
  for (const owner of [folder, ...siblingsOf(folder)]) {
    const { dependencies, devDependencies } = readManifest(owner);
    const files = [...dependencies, ...devDependencies].includes("@prisma/client")
      ? findNamed(owner, /\.prisma$/).filter(isFile)
      : [];
    const found = files
      .map((file) => ({ owner, file, text: readUserText(file, file).replaceAll(/^\s*\/\/.*/gm, "") }))
      .find(({ text }) => /provider\s*=\s*"prisma-client/.test(text));
    if (found !== undefined) return found;
  }
  return undefined;
}

function prismaClient(root: string, { folder }: App): Question | undefined {
  const prisma = prismaOf(folder);
  const client = prisma && installedFolder(prisma.owner, "@prisma/client");
  if (prisma === undefined || client === undefined) return undefined;
  const { owner, file, text } = prisma;
  const output =
    /provider\s*=\s*"prisma-client[^}]*?output\s*=\s*"([^"]+)"|output\s*=\s*"([^"]+)"[^}]*?provider\s*=\s*"prisma-client/
      .exec(text)
      ?.slice(1)
      .find(Boolean);
  // Before `prisma generate` there is a stub, without the schema.
  const isGenerated =
    output === undefined
      ? resolveInProject(
          ".prisma/client/schema.prisma",
          resolveInProject("@prisma/client/package.json", join(owner, "index.js")) ?? client,
        ) !== null
      : existsSync(resolve(dirname(file), output));
  if (isGenerated) return undefined;
  const isUsual =
    /^(?:prisma\/)?schema\.prisma$/.test(relative(owner, file)) ||
    findNamed(owner, /^prisma\.config\./).length > 0 ||
    "schema" in fieldsOf(readJson(join(owner, "package.json"))["prisma"]);
  return asked("Prisma's client is not generated", [
    commandIn(root, owner, `npx prisma generate${isUsual ? "" : ` --schema ${relative(owner, file)}`}`),
  ]);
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
    : asked(`the install script of ${names.join(" and ")} has not run, so its addon is missing`, [
        commandIn(root, folder, `npm rebuild ${names.join(" ")}`),
      ]);
}

/** A file of its own that does not load: an example may have to be copied, or code generated or compiled. */
function unloadable(root: string, { folder, launch: { program } }: App): Question | undefined {
  const examples = findNamed(folder, EXAMPLE).filter(
    (file) => /\.(?:[cm]?[jt]s|json)\b/.test(basename(file)) && isFile(file),
  );
  const copies = examples
    .map((file) => [file, join(dirname(file), basename(file).replace(EXAMPLE, ""))])
    .filter(([, copy = ""]) => !existsSync(copy));
  try {
    if (isFile(program)) checkProgram(program, {}, {});
    return undefined;
  } catch (error) {
    if (!(error instanceof ProgramError)) throw error;
    const isMissing = /Could not resolve|leads to no file|"imports" of|it is built/.test(error.message);
    if (!isMissing && !error.message.includes("run the compiled JavaScript")) return undefined;
    const copying = copies
      .map((paths) => `cp ${paths.map((each) => relative(root, each)).join(" ")}`)
      .join(" && ");
    const commands = [
      ...(isMissing && copying !== "" ? [copying] : []),
      ...scriptsLike(root, folder, [...(isMissing ? [GENERATING_SCRIPT] : []), ...BUILD_SCRIPTS]),
    ];
    return commands.length === 0 ? undefined : asked(error.message.replaceAll(`${root}/`, ""), commands);
  }
}

/** What is seen to be missing, the likeliest cause first. */
export function preparationsOf(root: string, apps: readonly App[]): Question[] {
  const found = apps.flatMap((app) =>
    [prismaClient, unbuiltSiblings, unloadable, unbuiltAddons].flatMap((find) => find(root, app) ?? []),
  );
  return [...new Map(found.map((each) => [each.problem, each])).values()];
}
