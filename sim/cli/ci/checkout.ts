/** Locates the git repository that a command runs in, and the files inside it. */
import { existsSync, readFileSync, realpathSync, statSync } from "node:fs";
import { dirname, isAbsolute, join, relative, resolve, sep } from "node:path";
import type { Checkout } from "../../campaign/report/campaign/placed-findings.ts";

/** Returns the root of the git repository that contains `cwd`, or `cwd` itself if there is none. */
export function repositoryRoot(cwd: string): string {
  return foldersAbove(cwd).find((folder) => existsSync(join(folder, ".git"))) ?? cwd;
}

/** Lists a folder and all its ancestors, innermost first. */
export function foldersAbove(folder: string): string[] {
  return dirname(folder) === folder ? [folder] : [folder, ...foldersAbove(dirname(folder))];
}

export function checkoutAt(cwd: string): Checkout {
  const root = realpathSync(repositoryRoot(cwd));
  return {
    pathOf(file) {
      const path = resolve(cwd, file);
      if (!existsSync(path) || !statSync(path).isFile()) return null;
      // Resolve symlinks: workspace packages are links in node_modules, and code scanning services do not
      // follow links.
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

export const isInside = (folder: string, path: string): boolean =>
  `${path}${sep}`.startsWith(`${folder}${sep}`);
