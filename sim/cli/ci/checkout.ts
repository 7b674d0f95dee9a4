/** The repository that a command runs in. */
import { existsSync, readFileSync, realpathSync, statSync } from "node:fs";
import { dirname, isAbsolute, join, relative, resolve, sep } from "node:path";
import type { Checkout } from "../../campaign/report/campaign/placed-findings.ts";

/** The folder itself if it is in no repository. */
export function repositoryRoot(cwd: string): string {
  return foldersAbove(cwd).find((folder) => existsSync(join(folder, ".git"))) ?? cwd;
}

/** The folder itself comes first. */
export function foldersAbove(folder: string): string[] {
  return dirname(folder) === folder ? [folder] : [folder, ...foldersAbove(dirname(folder))];
}

export function checkoutAt(cwd: string): Checkout {
  const root = realpathSync(repositoryRoot(cwd));
  return {
    pathOf(file) {
      const path = resolve(cwd, file);
      if (!existsSync(path) || !statSync(path).isFile()) return null;
      // A package of a workspace is a link in node_modules, and code scanning follows no links.
      const way = relative(root, realpathSync(path));
      const parts = way.split(sep);
      return isAbsolute(way) || parts[0] === ".." || parts.includes("node_modules") ? null : parts.join("/");
    },
    lineLength(path, line) {
      const file = join(root, path);
      return existsSync(file) ? (readFileSync(file, "utf8").split(/\r?\n/)[line - 1]?.length ?? 0) : 0;
    },
  };
}
