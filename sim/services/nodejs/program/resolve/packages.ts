/** Locates packages and reads the package.json fields that affect module loading. */
import { basename, dirname, join } from "node:path/posix";
import type { PathConditions, PathConditionsMap } from "resolve-pkg-maps";
import { memoized } from "../../../../engine/kernel/collections.ts";
import { codedError } from "../../coded-error.ts";
import { type ModuleFiles, projectFiles } from "./module-files.ts";

export interface Package {
  readonly folder: string;
  readonly name: unknown;
  readonly version: unknown;
  readonly type: unknown;
  readonly main: unknown;
  readonly exports: PathConditions | null;
  readonly imports: PathConditionsMap | null;
}

export const isInstalled = (file: string): boolean => file.includes("/node_modules/");

/** Returns `pg` for `pg/lib/utils`, and `@scope/name` for `@scope/name/config`. */
export const packageNameOf = (specifier: string): string =>
  specifier.split("/", specifier.startsWith("@") ? 2 : 1).join("/");

const folderLists = new Map<string, readonly string[]>();

/** The `node_modules` folders that are searched for a module in `folder`, nearest first. */
export function packageFolders(folder: string): readonly string[] {
  return memoized(folderLists, folder, () => {
    const above = dirname(folder) === folder ? [] : packageFolders(dirname(folder));
    return basename(folder) === "node_modules" ? above : [join(folder, "node_modules"), ...above];
  });
}

const packages = new Map<string, Package | null>();

export function packageIn(files: ModuleFiles, folder: string): Package | null {
  const path = join(folder, "package.json");
  if (files.isChanged(path)) return readPackage(files, path);
  return memoized(packages, path, () => readPackage(projectFiles, path));
}

export function packageAround(files: ModuleFiles, folder: string): Package | null {
  if (basename(folder) === "node_modules") return null;
  return (
    packageIn(files, folder) ?? (dirname(folder) === folder ? null : packageAround(files, dirname(folder)))
  );
}

function readPackage(files: ModuleFiles, path: string): Package | null {
  if (files.kindOf(path) !== "file") return null;
  try {
    const manifest = JSON.parse(files.read(path)) as Partial<Package>;
    const { name, version, type, main, exports = null, imports = null } = manifest;
    return { folder: dirname(path), name, version, type, main, exports, imports };
  } catch (error) {
    throw codedError(
      "ERR_INVALID_PACKAGE_CONFIG",
      `Invalid package config ${path}: ${(error as Error).message}`,
    );
  }
}
