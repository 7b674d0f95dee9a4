/**
 * Which files may decide what an installation puts into `node_modules`. Install scripts are any programs, and generate code or apply
 * patches. Nobody can tell what they read, so all files count that are not known to be irrelevant.
 */
import { closeSync, existsSync, openSync, readdirSync, readFileSync, readSync, statSync } from "node:fs";
import { createHash, type Hash } from "node:crypto";
import { join, sep } from "node:path";
import { allFiles } from "../ci/project-files.ts";
import { LOCK_FILES } from "../ci/setup.ts";

/** What npm, pnpm and Yarn run for the packages of a project when they install it. */
const INSTALL_SCRIPTS = [
  "pnpm:devPreinstall",
  "preinstall",
  "install",
  "postinstall",
  "prepublish",
  "preprepare",
  "prepare",
  "postprepare",
  "dependencies",
];
const MODULE = /\.[cm]?[jt]sx?$/;
/** Tools find these by themselves, as `prisma.config.ts` and `.pnpmfile.cjs`. */
const SETTINGS = /(?:^|\/)\.|\.config\.\w+$/;
/** A dependency that is copied from a folder. */
const COPIED = /^(?:file:|\.{1,2}\/)/;

export interface Installation {
  /** Of the repository. */
  readonly root: string;
  /** The folders that get packages. */
  readonly packages: readonly string[];
  /** Absolute paths of the files and folders that only cache-sim reads or writes. */
  readonly own: readonly string[];
}

export function installHash({ root, packages, own }: Installation): string {
  const readsModules = packages.some(usesOwnCode);
  const ofRepository = filesIn(root).filter(
    (file) => readsModules || !MODULE.test(file) || SETTINGS.test(file),
  );
  // Git may ignore these, as it often does an `.npmrc` with a token.
  const locks = new Set<string>(Object.values(LOCK_FILES).flat());
  const settings = [root, ...packages].flatMap((folder) =>
    readdirSync(folder)
      .filter((name) => name.startsWith(".") || name === "package.json" || locks.has(name))
      .map((name) => join(folder, name)),
  );
  // `--reports .` names a folder that has more than reports.
  const ownOnly = own.filter((path) => !packages.some((folder) => isWithin(folder, path)));
  const isOwn = (path: string): boolean => ownOnly.some((each) => isWithin(path, each));
  const hash = createHash("sha256");
  for (const path of [...new Set([...ofRepository.map((file) => join(root, file)), ...settings])].sort())
    if (!isOwn(path)) addFile(hash, path);
  return hash.digest("hex").slice(0, 32);
}

const isWithin = (path: string, folder: string): boolean => `${path}${sep}`.startsWith(`${folder}${sep}`);

/** Git lists a submodule as one entry. */
function filesIn(folder: string): string[] {
  return allFiles(folder).flatMap((file) => {
    const isRepository = file !== "" && existsSync(join(folder, file, ".git"));
    return isRepository ? filesIn(join(folder, file)).map((inner) => `${file}/${inner}`) : file;
  });
}

/** Otherwise only the scripts of dependencies run, which know nothing of the project's modules. */
function usesOwnCode(folder: string): boolean {
  try {
    const text = readFileSync(join(folder, "package.json"), "utf8").replace(/^\uFEFF/, "");
    const { scripts = {}, ...fields } = JSON.parse(text) as Record<
      string,
      Record<string, unknown> | undefined
    >;
    const versions = ["dependencies", "devDependencies", "optionalDependencies"].flatMap((field) =>
      Object.values(fields[field] ?? {}),
    );
    return (
      INSTALL_SCRIPTS.some((name) => name in scripts) ||
      versions.some((version) => COPIED.test(String(version))) ||
      "dependenciesMeta" in fields
    );
  } catch {
    return true;
  }
}

const CHUNK_BYTES = 2 ** 16;

/** Leaves out what is no file, or cannot be read: the container's user cannot read it either. */
function addFile(hash: Hash, path: string): void {
  let file: number | undefined;
  try {
    const found = statSync(path);
    if (!found.isFile()) return;
    file = openSync(path, "r");
    hash.update(`${path}\0${found.size}\0`);
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    for (let count; (count = readSync(file, chunk)) > 0;) hash.update(chunk.subarray(0, count));
  } catch {
    // It is left out.
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
