/** A project may only configure and start a server that it installs as a package. These are called products here. */
import { readFileSync, statSync } from "node:fs";
import { fieldsOf, textOf } from "../../workloads/openapi/json.ts";
import { type App, isFile, type Kind } from "../draft.ts";
import { isDatabase, kindBy } from "../kinds.ts";
import { installedFolder, readJson, readManifest } from "./manifest.ts";
import { sqlDialectIn } from "./migrations.ts";
import { findNamed } from "./own-files.ts";
import { basename, join, realPath, relative } from "../../nodejs/host/paths.ts";

const FRAMEWORKS = /^(?:express|fastify|koa|hono|restify|@hapi\/hapi|@nestjs\/core)$/;
/** Of a product that has the clients of several. */
const PREFERRED: readonly Kind[] = ["postgres", "mysql", "mongodb"];
const INSTALLING = /env|config|admin|bootstrap|setup|seed|install/i;
const SEEDS = /(?:^|\/)(?:seed(?:er)?s?|config)\//;
const FILES_MAX = 500;
const BYTES_MAX = 300_000;

function needsOf(folder: string): string[] {
  const { dependencies, optionalDependencies } = readJson(join(folder, "package.json"));
  return Object.keys({ ...fieldsOf(dependencies), ...fieldsOf(optionalDependencies) });
}

const scopeOf = (name: string): string => name.replace(/^@|\/.*/g, "");

/** The dependencies that bring the app's program, or both a web framework and the client of a database. */
export function productsOf({ folder, launch: { program } }: App): string[] {
  return readManifest(folder).dependencies.filter((name) => {
    const own = installedFolder(folder, name);
    if (own === undefined) return false;
    const { bin } = readJson(join(own, "package.json"));
    const needs = needsOf(own);
    return (
      program.includes(`/node_modules/${name}/`) ||
      (typeof bin === "string" ? name === program : program in fieldsOf(bin)) ||
      (needs.some((each) => FRAMEWORKS.test(each)) &&
        needs.some((each) => isDatabase(kindBy("client", each))))
    );
  });
}

/** `@shop/api` is a part of `shop` and of `@shop/server`. */
export const isPartOf = (products: readonly string[], name: string): boolean =>
  products.some((each) => scopeOf(each) === scopeOf(name));

/** Of the products, and of the parts that they depend on. */
function foldersOf(app: App): string[] {
  const products = productsOf(app);
  return products.flatMap((name) => {
    const folder = realPath(installedFolder(app.folder, name) as string);
    const parts = needsOf(folder).filter((each) => isPartOf(products, each));
    return [folder, ...parts.flatMap((each) => installedFolder(folder, each) ?? [])];
  });
}

/** What looks like the name of a variable in code for settings and installation. It often reads a copy of `process.env`. */
export function variablesInCode(folders: readonly string[]): string[] {
  const files = folders
    .flatMap((folder) =>
      findNamed(folder, /(?<!\.d)\.[cm]?[jt]s$/).map((file) => ({ file, path: relative(folder, file) })),
    )
    .filter(({ file, path }) => INSTALLING.test(basename(file)) || SEEDS.test(path))
    .map(({ file }) => file)
    .filter((file) => isFile(file) && statSync(file).size <= BYTES_MAX)
    .slice(0, FILES_MAX);
  return files.flatMap(
    (file) =>
      readFileSync(file, "utf8").match(/(?<=\benv(?:\.|\[["']|(?:\.get)?\(["']))[A-Z][A-Z\d_]+/g) ?? [],
  );
}

export const variablesInProducts = (app: App): string[] =>
  variablesInCode(foldersOf(app).flatMap((folder) => [folder, join(folder, "dist"), join(folder, "build")]));

/** What the app and its products depend on. */
export const packagesOf = (app: App): string[] => [
  ...[app.folder, ...foldersOf(app)].flatMap(needsOf),
  ...readManifest(app.folder).devDependencies,
];

/** The oldest major version of Node.js that the app and its products all accept. 0 if none says. */
export function nodeMajorMin(app: App): number {
  const minima = [app.folder, ...foldersOf(app)].map((folder) => {
    const range = textOf(fieldsOf(readJson(join(folder, "package.json"))["engines"])["node"]);
    return Math.min(...range.split("||").map((each) => Number(/^[\s>=^~v]*(\d+)/.exec(each)?.[1] ?? 0)));
  });
  return Math.max(...minima);
}

/** The database that an app most likely uses, before it has connected to any. */
export function likelyDatabase(app: App): Kind | undefined {
  const clients = [app.folder, ...foldersOf(app)].flatMap(needsOf);
  return (
    readManifest(app.folder).database ??
    sqlDialectIn(app.folder) ??
    PREFERRED.find((kind) => clients.some((each) => kindBy("client", each) === kind))
  );
}
