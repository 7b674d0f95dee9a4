/**
 * Tells the files that git ignores because they are private from those that it ignores because a build
 * generates them. Redacting every value of a manifest, a bundle or a translation would ruin reports.
 */
import { existsSync } from "node:fs";
import { ignoredAmong } from "../nodejs/files/git-ignore.ts";
import { basename, dirname, isInside, join, relative, resolve } from "../nodejs/host/paths.ts";

export type FileOrigin = "tracked" | "private" | "generated";

const OUTPUT_NAME = /^(?:dist|build|out|\.next|\.output|generated|public|coverage)$/;

/** The folders above a file that are named like build output, except those that hold the working folder. */
function outputFoldersAbove(path: string): string[] {
  const folder = dirname(path);
  if (folder === path || isInside(folder, resolve("."))) return [];
  return [...outputFoldersAbove(folder), ...(OUTPUT_NAME.test(basename(folder)) ? [folder] : [])];
}

/**
 * The existing files from which a build may have copied or compiled a file. For `dist/config/db.js`, it looks
 * for `config/db.js` and `db.js`, also below `src` and as TypeScript.
 */
function sourcesOf(path: string, output: string): string[] {
  const parts = relative(output, path).split("/");
  const tails = parts.map((_, at) => parts.slice(at).join("/"));
  const names = new Set(tails.flatMap((tail) => [tail, tail.replace(/\.([cm]?)js$/, ".$1ts")]));
  return [...names]
    .flatMap((name) => [join(dirname(output), name), join(dirname(output), "src", name)])
    .filter((source) => existsSync(source));
}

/** A copy of a private file is private, even in build output. This function may spawn git. */
export function originsOf(files: readonly string[]): Map<string, FileOrigin> {
  if (files.length === 0) return new Map();
  const folders = new Set(files.flatMap(outputFoldersAbove));
  const parents = [...folders].map(dirname).filter((parent) => !isProject(parent));
  const ignoredFolders = ignoredAmong([...folders, ...parents]);
  // Git must ignore the folder for its own sake: `keys/public` is no build output if all of `keys` is
  // ignored.
  const isOutput = (folder: string): boolean =>
    ignoredFolders.has(folder) && !ignoredFolders.has(dirname(folder));
  const sources = new Map(
    files.flatMap((path) => {
      const output = outputFoldersAbove(path).find(isOutput);
      return output === undefined ? [] : [[path, sourcesOf(path, output)] as const];
    }),
  );
  const ignored = ignoredAmong(files.filter((path) => !sources.has(path)));
  const sourceOrigins = originsOf([...new Set([...sources.values()].flat())]);
  function originOf(path: string): FileOrigin {
    const own = sources.get(path);
    if (own === undefined) return ignored.has(path) ? "private" : "tracked";
    return own.some((source) => sourceOrigins.get(source) === "private") ? "private" : "generated";
  }
  return new Map(files.map((path) => [path, originOf(path)]));
}

/** A project may itself be inside an ignored folder of another repository. */
const isProject = (folder: string): boolean =>
  ["package.json", ".git"].some((name) => existsSync(join(folder, name)));
