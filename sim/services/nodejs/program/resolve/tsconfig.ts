/** The tsconfig.json that governs a file. */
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
  /** Where `paths` and `baseUrl` send a specifier. */
  readonly pathsOf: (specifier: string) => readonly string[];
}

/** JSX needs the same compiler. */
export const isTypeScript = (file: string): boolean => /\.(?:[cm]?ts|[jt]sx)$/.test(file);

const NONE: Tsconfig = { options: {}, pathsOf: () => [] };
const reads = new Map<string, string>();
const byFile = new Map<string, Tsconfig>();

export function tsconfigOf(file: string): Tsconfig {
  let found = isInstalled(file) ? NONE : byFile.get(file);
  if (found !== undefined) return found;
  const readCount = reads.size;
  byFile.set(file, (found = readTsconfig(hostPath(file))));
  // The library's keys are such as `readFileSync:PATH:utf8`.
  for (const key of [...reads.keys()].slice(readCount)) noteInput(key.replace(/^\w+:|:utf-?8$/g, ""));
  return found;
}

/** The library works with paths of this computer. */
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

/** A solution has no files of its own, and leaves the options to such as `tsconfig.app.json`. */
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
