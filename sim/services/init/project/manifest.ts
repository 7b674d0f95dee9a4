/** Reads a project's `package.json`. */
import { existsSync } from "node:fs";
import { parse } from "yaml";
import { packageFolders } from "../../nodejs/program/resolve/packages.ts";
import { fieldsOf, mapFields, textOf } from "../../workloads/openapi/json.ts";
import { InitError, type Kind, textAt } from "../draft.ts";
import { isDatabase, kindBy } from "../kinds.ts";
import { join } from "../../nodejs/host/paths.ts";

export interface Manifest {
  /** The package name without its npm scope. */
  readonly name: string;
  readonly wholeName: string;
  readonly main: string;
  readonly scripts: ReadonlyMap<string, string>;
  readonly dependencies: readonly string[];
  readonly devDependencies: readonly string[];
  /** The first kind of database for which the package has a client dependency. */
  readonly database: Kind | undefined;
}

/** Reads a JSON file. Returns an empty object if the file does not exist. */
export function readJson(file: string): Readonly<Record<string, unknown>> {
  const text = textAt(file) ?? "{}";
  try {
    return fieldsOf(JSON.parse(text));
  } catch (error) {
    throw new InitError(`${file} is not valid JSON: ${(error as Error).message}`);
  }
}

/** Reads a YAML file. Returns null if the file does not exist. */
export function readYaml(file: string): unknown {
  const text = textAt(file) ?? "";
  try {
    return parse(text, { logLevel: "error" });
  } catch (error) {
    throw new InitError(`${file}: ${(error as Error).message.replace(/:?\n.*/s, "")}`);
  }
}

function databaseOfPrisma(folder: string): Kind | undefined {
  const schema = textAt(join(folder, "prisma/schema.prisma")) ?? "";
  return kindBy("scheme", /provider\s*=\s*"(\w+)"/.exec(schema)?.[1] ?? "");
}

export function readManifest(folder: string): Manifest {
  const { name, main, scripts, dependencies, devDependencies } = readJson(join(folder, "package.json"));
  const packages = Object.keys(fieldsOf(dependencies));
  return {
    name: textOf(name).replace(/^@[^/]*\//, ""),
    wholeName: textOf(name),
    main: textOf(main),
    scripts: new Map(Object.entries(mapFields(scripts, textOf))),
    dependencies: packages,
    devDependencies: Object.keys(fieldsOf(devDependencies)),
    database: packages.map((each) => kindBy("client", each)).find(isDatabase) ?? databaseOfPrisma(folder),
  };
}

export function installedFolder(folder: string, name: string): string | undefined {
  return packageFolders(folder)
    .map((each) => join(each, name))
    .find(existsSync);
}

/** Throws an `InitError` if none of the package's dependencies is installed. */
export function requireInstalled(folder: string): void {
  const { dependencies } = readManifest(folder);
  if (dependencies.length === 0 || dependencies.some((name) => installedFolder(folder, name) !== undefined))
    return;
  throw new InitError(`the packages of ${folder} are not installed: run npm install there first`);
}
