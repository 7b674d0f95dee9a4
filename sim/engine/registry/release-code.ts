/** Finds, identifies and loads the code of another release of the system under test. */
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join, relative, resolve, sep } from "node:path";
import { pathToFileURL } from "node:url";
import { decodeText } from "@phyxius/text";
import { SubjectFileError, systemFileOf } from "../contract/subject-file.ts";
import { type Release, ReleaseError } from "../contract/release.ts";
import { loadSubjectModule } from "./load-module.ts";

const CONTENT_DIGITS = 16;

interface Code {
  readonly entry: string;
  readonly files: readonly string[];
  readonly version?: string | undefined;
}

/**
 * Identifies the release at a path (a built package's folder, or a system file) by hashing its code. Throws
 * `ReleaseError`.
 */
export function releaseAt(path: string): Release {
  const { entry, files, version } = codeOf(path);
  const digest = createHash("sha256");
  for (const file of files) {
    const name = relative(dirname(entry), file).split(sep).join("/");
    digest.update(`${name}\0`).update(readFileSync(file)).update("\0");
  }
  const content = digest.digest("hex").slice(0, CONTENT_DIGITS);
  return { path, ...(version !== undefined && { version }), content };
}

/** Loads a release and returns its exports. Throws `ReleaseError`. */
export async function loadRelease(path: string): Promise<object> {
  const file = systemFileOf(path);
  const { entry } = codeOf(path);
  try {
    if (entry === resolve(file)) return await loadSubjectModule(file);
    return (await import(pathToFileURL(entry).href)) as object;
  } catch (error) {
    const problem = error instanceof SubjectFileError ? error.message : `${path}: ${firstLine(error)}`;
    throw new ReleaseError(problem);
  }
}

function codeOf(path: string): Code {
  const place = resolve(systemFileOf(path));
  const found = statSync(place, { throwIfNoEntry: false });
  if (found === undefined) {
    throw new ReleaseError(`${path}: there is no such file or folder; paths start at ${process.cwd()}`);
  }
  return found.isFile() ? { entry: place, files: [place] } : packageCode(path, place);
}

function packageCode(path: string, folder: string): Code {
  const { version, main } = readPackage(path, join(folder, "package.json"));
  const entry = join(folder, main);
  if (!existsSync(entry)) {
    throw new ReleaseError(`${path}: it is not built: run \`npm ci\` in that folder, which builds it`);
  }
  const files = readdirSync(dirname(entry), { recursive: true, encoding: "utf8" })
    .filter((file) => /\.[cm]?js$/.test(file))
    .sort()
    .map((file) => join(dirname(entry), file));
  return { entry, files, version };
}

interface Package {
  readonly version?: string;
  readonly main?: string;
  readonly exports?: Readonly<Record<string, { readonly default?: string } | string>>;
}

function readPackage(path: string, file: string): { main: string; version: string | undefined } {
  if (!existsSync(file)) {
    throw new ReleaseError(`${path}: expected the folder of a package, and there is no package.json in it`);
  }
  try {
    const { version, main = "index.js", exports } = JSON.parse(decodeText(readFileSync(file))) as Package;
    const own = exports?.["."];
    return { main: (typeof own === "string" ? own : own?.default) ?? main, version };
  } catch (error) {
    throw new ReleaseError(`${path}: its package.json cannot be read: ${firstLine(error)}`);
  }
}

function firstLine(error: unknown): string {
  return String(error).split("\n")[0] as string;
}
