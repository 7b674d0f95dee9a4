/**
 * Recognizes products: ready-made servers that a project installs as a package and merely configures and
 * starts.
 */
import { readFileSync, statSync } from "node:fs";
import { fieldsOf, textOf } from "../../workloads/openapi/json.ts";
import { type App, isFile, type Kind } from "../draft.ts";
import { isDatabase, kindBy } from "../kinds.ts";
import { installedFolder, readJson, readManifest } from "./manifest.ts";
import { sqlDialectIn } from "./migrations.ts";
import { findNamed } from "./own-files.ts";
import { basename, join, realPath, relative } from "../../nodejs/host/paths.ts";

const FRAMEWORKS = /^(?:express|fastify|koa|hono|restify|@hapi\/hapi|@nestjs\/core)$/;
/** The order of preference if a third-party server package has clients for several databases. */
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

/**
 * Returns the dependencies that provide the app's program, or that depend on both a web framework and a
 * database client.
 */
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

/**
 * Whether a package shares its npm scope with one of `products`. For example, `@shop/api` is part of `shop`
 * and `@shop/server`.
 */
export const isPartOf = (products: readonly string[], name: string): boolean =>
  products.some((each) => scopeOf(each) === scopeOf(name));

/**
 * Returns the folders of the app's installed server packages, and of their dependencies in the same npm
 * scope.
 */
function foldersOf(app: App): string[] {
  const products = productsOf(app);
  return products.flatMap((name) => {
    const folder = realPath(installedFolder(app.folder, name) as string);
    const parts = needsOf(folder).filter((each) => isPartOf(products, each));
    return [folder, ...parts.flatMap((each) => installedFolder(folder, each) ?? [])];
  });
}

/**
 * Scans config and installation code for variable names, since boots cannot observe reads from a copy of
 * `process.env`.
 */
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

/** Returns the dependencies of the app and of the server packages that it installs. */
export const packagesOf = (app: App): string[] => [
  ...[app.folder, ...foldersOf(app)].flatMap(needsOf),
  ...readManifest(app.folder).devDependencies,
];

/**
 * Returns the oldest Node.js major version that the app and its server packages all accept, or 0 if none
 * states one.
 */
export function nodeMajorMin(app: App): number {
  const minima = [app.folder, ...foldersOf(app)].map((folder) => {
    const range = textOf(fieldsOf(readJson(join(folder, "package.json"))["engines"])["node"]);
    return Math.min(...range.split("||").map((each) => Number(/^[\s>=^~v]*(\d+)/.exec(each)?.[1] ?? 0)));
  });
  return Math.max(...minima);
}

/** Guesses which database an app uses, before it has connected to any. */
export function likelyDatabase(app: App): Kind | undefined {
  const clients = [app.folder, ...foldersOf(app)].flatMap(needsOf);
  return (
    readManifest(app.folder).database ??
    sqlDialectIn(app.folder) ??
    PREFERRED.find((kind) => clients.some((each) => kindBy("client", each) === kind))
  );
}
