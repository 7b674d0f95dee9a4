/** Finds and reads the tsconfig.json that applies to a file. */
import { dirname, resolve } from "node:path";
import {
  createFilesMatcher,
  createPathsMatcher,
  getTsconfig,
  parseTsconfig,
  type TsConfigJson,
  type TsConfigResult,
} from "get-tsconfig";
import { isInstalled } from "./packages.ts";
import { noteInput } from "../../files/inputs.ts";
import { hostPath, simulatedPath } from "../../host/paths.ts";

export interface Tsconfig {
  readonly options: TsConfigJson.CompilerOptions;
  /** Returns the candidate paths for a specifier according to `paths` and `baseUrl`. */
  readonly pathsOf: (specifier: string) => readonly string[];
}

/** JSX files count as TypeScript, because they need the same compiler. */
export const isTypeScript = (file: string): boolean => /\.(?:[cm]?ts|[jt]sx)$/.test(file);

const NONE: Tsconfig = { options: {}, pathsOf: () => [] };
const reads = new Map<string, string>();
const byFile = new Map<string, Tsconfig>();

export function tsconfigOf(file: string): Tsconfig {
  let found = isInstalled(file) ? NONE : byFile.get(file);
  if (found !== undefined) return found;
  const readCount = reads.size;
  byFile.set(file, (found = readTsconfig(hostPath(file))));
  // Record the files that get-tsconfig has read. Its keys look like `readFileSync:PATH:utf8`.
  for (const key of [...reads.keys()].slice(readCount)) noteInput(key.replace(/^\w+:|:utf-?8$/g, ""));
  return found;
}

/** `file` must be a host path, because get-tsconfig reads the real file system. */
function readTsconfig(file: string): Tsconfig {
  const nearest = getTsconfig(dirname(file), "tsconfig.json", reads);
  if (nearest === null) return NONE;
  const own =
    referencedBy(nearest).find((each) => createFilesMatcher(each, true)(file) !== undefined) ?? nearest;
  const match = createPathsMatcher(own) ?? NONE.pathsOf;
  return {
    options: own.config.compilerOptions ?? {},
    pathsOf: (specifier) => match(specifier).map(simulatedPath),
  };
}

/**
 * A solution-style tsconfig.json has `files: []`, and leaves the options to referenced configs such as
 * `tsconfig.app.json`.
 */
function referencedBy({
  path: solution,
  config: { files, references = [] },
}: TsConfigResult): TsConfigResult[] {
  if (files?.length !== 0) return [];
  const paths = references.map(({ path }) => resolve(dirname(solution), path));
  return paths
    .filter((path) => path.endsWith(".json"))
    .map((path) => ({ path, config: parseTsconfig(path, reads) }));
}
