/** Finds the files of a project that cache-sim can test, without running any of them. */
import { spawnSync } from "node:child_process";
import { type Dirent, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { oxc } from "../../engine/files/syntax.ts";

/** The testable files of a project. All paths are relative to the project folder, and begin with `./`. */
export interface ProjectFiles {
  readonly systems: readonly string[];
  readonly policies: readonly string[];
  /** All YAML files, since any of them may be a scenario. */
  readonly yamls: readonly string[];
  /** Files that are named `*.sim.*` but export no system. */
  readonly helpers: readonly string[];
}

const MODULE = /(?<!\.d|\.test|\.spec)\.[cm]?[jt]s$/;
const SIM = /\.sim\.[cm]?[jt]s$/;
const PACKAGE = /^(?:cache-sim|phyxius-cache)(?:\/|$)/;
/** Folders that hold third-party code or build output. */
const SKIPPED = /^(?:\..*|node_modules|dist|coverage)$/;
/** The size of the largest file to inspect. Larger files are bundles or data. */
const BYTES_MAX = 1_000_000;

/** Lists the project's files, as paths relative to `cwd`. */
export const allFiles = (cwd: string): string[] => filesOfGit(cwd) ?? filesBelow(cwd, "");

export function projectFiles(cwd: string): ProjectFiles {
  const files = allFiles(cwd)
    .filter((file) => MODULE.test(file) || /\.ya?ml$/i.test(file))
    .filter((file) => !file.split("/").some((part) => SKIPPED.test(part)) && isSmallFile(join(cwd, file)))
    .map((file) => `./${file}`)
    .sort();
  const modules = files.filter((file) => MODULE.test(file));
  const kinds = modules.map((file) => kindOf(file, readFileSync(join(cwd, file), "utf8")));
  const byKind = (kind: Kind): string[] => modules.filter((_, at) => kinds[at] === kind);
  return {
    systems: byKind("system"),
    policies: byKind("policy"),
    yamls: files.filter((file) => !MODULE.test(file)),
    helpers: byKind("helper"),
  };
}

type Kind = "system" | "policy" | "helper" | null;

function kindOf(file: string, text: string): Kind {
  const isSim = SIM.test(file);
  if (!isSim && !/cache-sim|phyxius-cache/.test(text)) return null;
  const { module, errors } = oxc().parseSync(file, text);
  const entries = module.staticExports.flatMap((each) => each.entries);
  const names = new Set(entries.filter(({ isType }) => !isType).map(({ exportName }) => exportName.name));
  if (isSim) {
    // The exported names are unknown for `export *` and CommonJS. Treat such a file, or one with syntax
    // errors, as a possible system.
    const isOpen = entries.some(({ exportName }) => exportName.kind === "None") || !module.hasModuleSyntax;
    if (names.has("system") || errors.length > 0 || (isOpen && /\bsystem\b|\*/.test(text))) return "system";
    return names.has("policy") ? "policy" : "helper";
  }
  if (!module.staticImports.some(({ moduleRequest }) => PACKAGE.test(moduleRequest.value))) return null;
  return names.has("system") ? "system" : names.has("policy") ? "policy" : null;
}

/**
 * Lists the files that git tracks or would track. Returns null outside a repository, or in an ignored folder.
 */
function filesOfGit(cwd: string): string[] | null {
  const args = ["ls-files", "-z", "--cached", "--others", "--exclude-standard", "--exclude=node_modules"];
  const { status, stdout } = spawnSync("git", args, { cwd, encoding: "utf8", maxBuffer: Infinity });
  return status === 0 && stdout !== "" ? [...new Set(stdout.split("\0"))] : null;
}

function filesBelow(cwd: string, folder: string): string[] {
  return readableEntries(join(cwd, folder)).flatMap((entry) => {
    if (!entry.isDirectory()) return [folder + entry.name];
    return SKIPPED.test(entry.name) ? [] : filesBelow(cwd, `${folder}${entry.name}/`);
  });
}

/**
 * Treats an unreadable folder as empty. A project may contain a container's data folder, which another user
 * owns.
 */
function readableEntries(folder: string): Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EACCES") return [];
    throw error;
  }
}

function isSmallFile(path: string): boolean {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats !== undefined && stats.isFile() && stats.size <= BYTES_MAX;
}
