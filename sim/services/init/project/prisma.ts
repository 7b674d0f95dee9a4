/**
 * Works out what a Prisma project needs before it can be simulated: a generated client, a driver adapter or
 * an SQL schema.
 */
import { existsSync } from "node:fs";
import { readUserText } from "../../../engine/files/env-file.ts";
import { adviceOnPrisma, isOfVersion, packagesForPrisma } from "../../nodejs/addons/prisma.ts";
import { resolveInProject } from "../../nodejs/program/resolve/resolve.ts";
import { fieldsOf, textOf } from "../../workloads/openapi/json.ts";
import { type App, type Draft, isFile } from "../draft.ts";
import type { Question } from "../questions.ts";
import { installedFolder, readJson, readManifest } from "./manifest.ts";
import { findNamed } from "./own-files.ts";
import { commandIn, installCommand, siblingsOf } from "./workspace.ts";
import { dirname, join, relative, resolve } from "../../nodejs/host/paths.ts";

interface Prisma {
  /** The folder of the package that contains the Prisma schema. */
  readonly owner: string;
  /** The schema file that contains the `generator` block. */
  readonly file: string;
  readonly provider: string;
  readonly version: string;
  readonly isGenerated: boolean;
  /** The query engine type: `library` or `binary` (both native code), or `client`. */
  readonly engine: string;
}

/** Finds the Prisma setup of a package, or of a workspace package that it depends on. */
function prismaOf(folder: string): Prisma | undefined {
  for (const owner of [folder, ...siblingsOf(folder)]) {
    const { dependencies, devDependencies } = readManifest(owner);
    const client = installedFolder(owner, "@prisma/client");
    if (client === undefined || ![...dependencies, ...devDependencies].includes("@prisma/client")) continue;
    const files = findNamed(owner, /\.prisma$/).filter(isFile);
    const texts = files.map((file) => readUserText(file, file).replaceAll(/^\s*\/\/.*/gm, ""));
    const generators = texts.map(
      (text) => /\bgenerator\s+\w+\s*\{[^}]*"prisma-client(?:-js)?"[^}]*\}/.exec(text)?.[0],
    );
    const at = generators.findIndex(Boolean);
    const file = files[at];
    if (file === undefined) continue;
    const field = (name: string, block = generators[at] ?? ""): string | undefined =>
      new RegExp(`\\b${name}\\s*=\\s*"([^"]*)"`).exec(block)?.[1];
    const version = textOf(readJson(join(client, "package.json"))["version"]);
    const output = field("output");
    const manifest = resolveInProject("@prisma/client/package.json", join(owner, "index.js"));
    const datasource = /\bdatasource\s[^}]*/.exec(texts.join("\n"))?.[0] ?? "";
    return {
      owner,
      file,
      provider: field("provider", datasource)?.replace(/^postgres$/, "postgresql") ?? "",
      version,
      // Look for the generated schema file, because a stub client exists even before `prisma generate` has
      // run.
      isGenerated:
        output === undefined
          ? resolveInProject(".prisma/client/schema.prisma", manifest ?? client) !== null ||
            existsSync(join(client, "../../.prisma/client/schema.prisma"))
          : existsSync(resolve(dirname(file), output)),
      engine: Number.parseInt(version) >= 7 ? "client" : (field("engineType") ?? "library"),
    };
  }
  return undefined;
}

/** Returns a question if Prisma needs preparation, with one command that performs all the steps. */
export function prismaQuestion(root: string, { folder }: App): Question | undefined {
  const prisma = prismaOf(folder);
  if (prisma === undefined) return undefined;
  const { owner, file, provider, version, isGenerated, engine } = prisma;
  const path = relative(owner, file);
  const isUsual =
    /^(?:prisma\/)?schema\.prisma$/.test(path) ||
    findNamed(owner, /^prisma\.config\./).length > 0 ||
    "schema" in fieldsOf(readJson(join(owner, "package.json"))["prisma"]);
  const generate = commandIn(root, owner, `npx prisma generate${isUsual ? "" : ` --schema ${path}`}`);
  const native = `the native engine of Prisma ${version} cannot be simulated`;
  if (engine === "binary")
    return {
      problem: `${native}: remove engineType from ${relative(root, file)}`,
      ways: ["build"],
      choices: [generate],
    };
  const needed = engine === "library" ? packagesForPrisma(provider, version) : undefined;
  const hasOwnAdapter = readManifest(owner).dependencies.some((each) => each.startsWith("@prisma/adapter-"));
  if (engine === "library" && needed === undefined && !hasOwnAdapter)
    return { problem: `${native}: ${adviceOnPrisma(provider, version)}`, ways: ["build"] };
  const isMissing =
    needed !== undefined &&
    !hasOwnAdapter &&
    !isOfVersion(installedFolder(folder, needed.adapter) ?? join(folder, "node_modules"), version);
  if (!isMissing && isGenerated) return undefined;
  const commands = [
    ...(isMissing ? [installCommand(root, folder, needed.packages)] : []),
    ...(isGenerated ? [] : [generate]),
  ];
  return {
    problem: isMissing
      ? `${native}, and its WebAssembly engine needs ${needed.adapter}`
      : "Prisma's client is not generated",
    ways: ["build"],
    choices: [commands.join(" && ")],
  };
}

/**
 * Yields notes on which Prisma engine runs, and on how to export SQL for a schema that only a native tool can
 * apply.
 */
export function* notesOnSchemas({ root, apps: [{ folder }], backends }: Draft): Generator<string> {
  const prisma = prismaOf(folder);
  if (prisma?.engine === "library" && packagesForPrisma(prisma.provider, prisma.version) !== undefined)
    yield `Prisma ${prisma.version} runs with its WebAssembly engine and a driver adapter, in place of its native engine`;
  const { name } =
    backends.find(
      ({ kind, migrations }) =>
        (kind === "postgres" || kind === "mysql") && !migrations.some((each) => typeof each === "string"),
    ) ?? {};
  if (name === undefined) return;
  if (prisma !== undefined) {
    const isFromVersion7 = prisma.engine === "client" && Number.parseInt(prisma.version) >= 7;
    const to = isFromVersion7 ? "--to-schema" : "--to-schema-datamodel";
    const path = relative(prisma.owner, prisma.file);
    yield `${name} has no SQL for its tables. Write it with: ${commandIn(root, prisma.owner, `npx prisma migrate diff --from-empty ${to} ${path} --script > ${join(dirname(path), "schema.sql")}`)}`;
  } else if (findNamed(folder, /^drizzle\.config\./).length > 0)
    yield `${name} has no SQL for its tables. Write it with: ${commandIn(root, folder, "npx drizzle-kit generate")}`;
}
