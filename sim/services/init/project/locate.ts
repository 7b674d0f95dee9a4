/**
 * Finds the file that a command refers to. Source files are preferred to build output, which may be missing
 * or stale.
 */
import { tsconfigOf } from "../../nodejs/program/resolve/tsconfig.ts";
import { isFile } from "../draft.ts";
import { readManifest } from "./manifest.ts";
import { basename, dirname, join, relative, resolve } from "../../nodejs/host/paths.ts";

export interface Located {
  readonly program: string;
  /**
   * Whether the command refers to build output. If so, `program` is the corresponding source file, if one was
   * found.
   */
  readonly isBuilt: boolean;
}

const OUTPUT = /^(?:dist|build|out|lib|\.output|\.build)(?:\/|$)/;
const ENDINGS = ["", ".js", ".ts", ".mjs", ".mts", ".cjs", ".cts", "/index.js", "/index.ts"];

/**
 * Returns the folder of the package that contains `path`, ignoring a copy of `package.json` in a build
 * folder.
 */
export function packageOf(path: string): string | undefined {
  for (let folder = path; folder !== dirname(folder); folder = dirname(folder)) {
    const isCopy = /^(?:dist|build|out)$/.test(basename(folder)) && isFile(join(folder, "../package.json"));
    if (!isCopy && isFile(join(folder, "package.json"))) return folder;
  }
  return undefined;
}

/** Returns `outDir` and `rootDir` from the package's tsconfig.json, relative to the package folder. */
function compilerFolders(folder: string): (string | undefined)[] {
  try {
    const { outDir, rootDir } = isFile(join(folder, "tsconfig.json"))
      ? tsconfigOf(join(folder, "index.ts")).options
      : {};
    return [outDir, rootDir].map((each) => each && relative(folder, resolve(folder, each)));
  } catch {
    // An invalid tsconfig.json is reported later, when the program first starts.
    return [];
  }
}

/** Returns `path` relative to the build output folder, or undefined if it is not in one. */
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
  // Try fewer source locations for a file in lib/, which holds hand-written code as often as build output.
  const others = relative(folder, path).startsWith("lib")
    ? []
    : [stem, join("server", stem), join(dirname(stem), "src", basename(stem))];
  // A bundler may rename its output, so also read the entry file from the build script.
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

/**
 * Resolves an absolute path to a program file. With `prefersBuild`, existing build output wins over its
 * source.
 */
export function locate(path: string, prefersBuild = false): Located | undefined {
  const inBuild = pathInBuild(path);
  const sources = inBuild === undefined ? [] : sourcesOf(path, inBuild);
  const named = [path, path.replace(/\.[cm]?js$/, "")];
  const program = (prefersBuild ? [...named, ...sources] : [...sources, ...named])
    .flatMap((each) => ENDINGS.map((ending) => each + ending))
    .find(isFile);
  return program === undefined ? undefined : { program, isBuilt: inBuild !== undefined };
}
