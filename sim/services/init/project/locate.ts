/** Finds the file that a command names. A source is preferred to its build, which may be missing or out of date. */
import { tsconfigOf } from "../../nodejs/program/resolve/tsconfig.ts";
import { isFile } from "../draft.ts";
import { readManifest } from "./manifest.ts";
import { basename, dirname, join, relative, resolve } from "../../nodejs/host/paths.ts";

export interface Located {
  readonly program: string;
  /** Whether the command names the output of a build. `program` is then its source, if that was found. */
  readonly isBuilt: boolean;
}

const OUTPUT = /^(?:dist|build|out|lib|\.output|\.build)(?:\/|$)/;
const ENDINGS = ["", ".js", ".ts", ".mjs", ".mts", ".cjs", ".cts", "/index.js", "/index.ts"];

/** The folder of the package that a path is in. A build may hold a copy of `package.json`. */
export function packageOf(path: string): string | undefined {
  for (let folder = path; folder !== dirname(folder); folder = dirname(folder)) {
    const isCopy = /^(?:dist|build|out)$/.test(basename(folder)) && isFile(join(folder, "../package.json"));
    if (!isCopy && isFile(join(folder, "package.json"))) return folder;
  }
  return undefined;
}

/** `outDir` and `rootDir` of the package's tsconfig.json, from its folder. */
function compilerFolders(folder: string): (string | undefined)[] {
  try {
    const { outDir, rootDir } = isFile(join(folder, "tsconfig.json"))
      ? tsconfigOf(join(folder, "index.ts")).options
      : {};
    return [outDir, rootDir].map((each) => each && relative(folder, resolve(folder, each)));
  } catch {
    // The program's first start reports it.
    return [];
  }
}

/** Its path within the output of a build. Undefined if it is not in one. */
export function pathInBuild(path: string): string | undefined {
  const folder = packageOf(path) ?? path;
  const [own, [outDir]] = [relative(folder, path), compilerFolders(folder)];
  if (outDir && `${own}/`.startsWith(`${outDir}/`)) return own.slice(outDir.length + 1);
  return OUTPUT.test(own) ? own.replace(OUTPUT, "") : undefined;
}

function sourcesOf(path: string, inBuild: string): string[] {
  const folder = packageOf(path) ?? path;
  const stem = inBuild.replace(/\.[cm]?js$/, "");
  const [, rootDir] = compilerFolders(folder);
  // A package has its own code in lib/ as often as its build.
  const others = relative(folder, path).startsWith("lib")
    ? []
    : [stem, join("server", stem), join(dirname(stem), "src", basename(stem))];
  // A bundler is given its entry, and may name the output otherwise.
  const entries =
    readManifest(folder)
      .scripts.get("build")
      ?.match(/(?<=\b(?:esbuild|tsup|tsdown|ncc build|bun build) (?:\S+ )*?)[\w./-]+\.[cm]?ts\b/g) ?? [];
  return [
    ...(rootDir === undefined ? [] : [join(rootDir, stem)]),
    join("src", stem),
    ...others,
    ...(entries.length === 1 ? entries : []),
  ].map((each) => join(folder, each));
}

/** @param path absolute @param prefersBuild the user has said how it is built */
export function locate(path: string, prefersBuild = false): Located | undefined {
  const inBuild = pathInBuild(path);
  const sources = inBuild === undefined ? [] : sourcesOf(path, inBuild);
  const named = [path, path.replace(/\.[cm]?js$/, "")];
  const program = (prefersBuild ? [...named, ...sources] : [...sources, ...named])
    .flatMap((each) => ENDINGS.map((ending) => each + ending))
    .find(isFile);
  return program === undefined ? undefined : { program, isBuilt: inBuild !== undefined };
}
