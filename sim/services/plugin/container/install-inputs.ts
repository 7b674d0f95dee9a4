/**
 * Hashes the files that can affect the contents of `node_modules`. Install scripts are arbitrary programs
 * that may read anything, so every file is included unless it is known to be irrelevant.
 */
import { closeSync, existsSync, openSync, readdirSync, readFileSync, readSync, statSync } from "node:fs";
import { createHash, type Hash } from "node:crypto";
import { join } from "node:path";
import { allFiles } from "../../../cli/ci/project-files.ts";
import { LOCK_FILES } from "../../../cli/ci/setup.ts";
import { isInside } from "../../../cli/ci/checkout.ts";

/** The package.json scripts that npm, pnpm or Yarn run when they install a project. */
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
/** Configuration files that tools load implicitly, such as `prisma.config.ts` and `.pnpmfile.cjs`. */
const SETTINGS = /(?:^|\/)\.|\.config\.\w+$/;
/** Matches the version of a dependency that is installed from a local folder. */
const COPIED = /^(?:file:|\.{1,2}\/)/;

export interface Installation {
  readonly root: string;
  /** The folders that get a `node_modules`. */
  readonly packages: readonly string[];
  /** Absolute paths of the files and folders that only cache-sim reads or writes. */
  readonly own: readonly string[];
}

export function installHash({ root, packages, own }: Installation): string {
  const readsModules = packages.some(usesOwnCode);
  const ofRepository = filesIn(root).filter(
    (file) => readsModules || !MODULE.test(file) || SETTINGS.test(file),
  );
  // Include settings and lock files even if git ignores them, as it often does for an `.npmrc` with a token.
  const locks = new Set<string>(Object.values(LOCK_FILES).flat());
  const settings = [root, ...packages].flatMap((folder) =>
    readdirSync(folder)
      .filter((name) => name.startsWith(".") || name === "package.json" || locks.has(name))
      .map((name) => join(folder, name)),
  );
  // Do not exclude an output folder that contains a package, as with `--reports .`.
  const ownOnly = own.filter((path) => !packages.some((folder) => isInside(path, folder)));
  const isOwn = (path: string): boolean => ownOnly.some((each) => isInside(each, path));
  const hash = createHash("sha256");
  for (const path of [...new Set([...ofRepository.map((file) => join(root, file)), ...settings])].sort())
    if (!isOwn(path)) addFile(hash, path);
  return hash.digest("hex").slice(0, 32);
}

/** Lists a repository's files, including those inside submodules, which git lists as a single entry. */
function filesIn(folder: string): string[] {
  return allFiles(folder).flatMap((file) => {
    const isRepository = file !== "" && existsSync(join(folder, file, ".git"));
    return isRepository ? filesIn(join(folder, file)).map((inner) => `${file}/${inner}`) : file;
  });
}

/**
 * Whether installing the package may run or copy the project's own code. If not, its source files cannot
 * affect the installation.
 */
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

/**
 * Adds a file to the hash. Skips anything but readable regular files, since the container's user could not
 * read those either.
 */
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
    // Skip the unreadable file.
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
