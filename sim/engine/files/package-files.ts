import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";

/**
 * The folder of this package. It is found by the package's name, so that it is the same for source files,
 * built files and bundles.
 */
const ROOT = new URL("./", pathToFileURL(createRequire(import.meta.url).resolve("cache-sim/package.json")));

/** The URL of a file in this package. `path` is relative to the package's folder, such as `templates/`. */
export function packageFile(path: string): URL {
  return new URL(path, ROOT);
}

export function packageVersion(): string {
  const { version } = JSON.parse(readFileSync(packageFile("package.json"), "utf8")) as { version: string };
  return version;
}

/**
 * The bundled modules that are loaded by path, mostly by worker threads and child processes. `bundle.js` uses
 * the same names.
 */
export type ThreadModule =
  | "worker"
  | "replayer"
  | "hunter"
  | "draw-thread"
  | "module-hooks"
  | "reaper"
  | "program"
  | "cache-node"
  | "measured-node"
  | "echo"
  | "pg-dump"
  | "oxc"
  | "systems"
  | "bugs";

export function builtModule(name: ThreadModule): URL {
  return packageFile(`dist/bundle/${name}.js`);
}
