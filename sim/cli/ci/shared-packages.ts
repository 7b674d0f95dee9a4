/**
 * Detects a base checkout that links to the change's `node_modules`. It might run the change's code, and so
 * share its bugs.
 */
import { existsSync, readdirSync, realpathSync } from "node:fs";
import { join, relative, resolve, sep } from "node:path";
import { foldersAbove, repositoryRoot, isInside } from "./checkout.ts";
import { readOrEmpty } from "../../engine/files/read-or-empty.ts";

const LOCKFILES = ["package-lock.json", "npm-shrinkwrap.json", "pnpm-lock.yaml", "yarn.lock", "bun.lock"];

/**
 * Returns an error message if the base uses a package of this checkout that may differ from the one it would
 * install itself.
 */
export function sharedPackageProblem(cwd: string, base: string): string | undefined {
  const [root, baseRoot] = [realpathSync(repositoryRoot(cwd)), realpathSync(resolve(cwd, base))];
  const folders = foldersAbove(join(baseRoot, relative(repositoryRoot(cwd), cwd))).filter((each) =>
    isInside(baseRoot, each),
  );
  const hasOtherVersions = folders
    .flatMap((folder) => LOCKFILES.map((name) => join(folder, name)))
    .some((file) => readOrEmpty(file) !== readOrEmpty(join(root, relative(baseRoot, file))));
  const shared = folders
    .flatMap((folder) => packagesIn(join(folder, "node_modules")))
    .find((path) => {
      const real = realpathSync(path);
      if (!isInside(root, real) || (isInside(root, baseRoot) && isInside(baseRoot, real))) return false;
      return hasOtherVersions || !relative(root, real).split(sep).includes("node_modules");
    });
  return (
    shared &&
    `the base's ${relative(baseRoot, shared)} is a link into this checkout: install the base's own dependencies`
  );
}

function packagesIn(folder: string): string[] {
  return (existsSync(folder) ? readdirSync(folder) : [])
    .filter((name) => !name.startsWith(".") && existsSync(join(folder, name)))
    .flatMap((name) => (name.startsWith("@") ? packagesIn(join(folder, name)) : join(folder, name)));
}
