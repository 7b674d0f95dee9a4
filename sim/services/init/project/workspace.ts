/**
 * Finds the packages of an npm, pnpm, Yarn or Lerna workspace, and builds commands for its package manager.
 */
import { readdirSync } from "node:fs";
import { tryOr } from "../../../engine/kernel/try-or.ts";
import { fieldsOf, listOf, textOf } from "../../workloads/openapi/json.ts";
import { inDependencyOrder } from "../../workloads/ranking.ts";
import { isFile } from "../draft.ts";
import { readJson, readManifest, readYaml } from "./manifest.ts";
import { matches } from "./shell.ts";
import { basename, dirname, join, relative, resolve } from "../../nodejs/host/paths.ts";

export interface Workspace {
  readonly root: string;
  /** Maps each full package name to its folder. */
  readonly packages: ReadonlyMap<string, string>;
}

const DEPTH_MAX = 5;

function patternsOf(root: string): string[] {
  const { workspaces } = readJson(join(root, "package.json"));
  return [
    fieldsOf(readYaml(join(root, "pnpm-workspace.yaml")))["packages"],
    fieldsOf(workspaces)["packages"] ?? workspaces,
    readJson(join(root, "lerna.json"))["packages"],
  ]
    .flatMap(listOf)
    .map((each) => textOf(each).replaceAll(/(?<=^!?)\.\/|\/$/g, ""));
}

function foldersAt(folder: string, [part, ...rest]: readonly string[], depth = 0): string[] {
  if (part === undefined) return isFile(join(folder, "package.json")) ? [folder] : [];
  if (!/[*?]/.test(part)) return foldersAt(join(folder, part), rest, depth);
  const inside = foldersIn(folder).filter((each) => matches(part, basename(each)));
  if (part !== "**") return inside.flatMap((each) => foldersAt(each, rest, depth));
  const deeper =
    depth < DEPTH_MAX ? inside.flatMap((each) => foldersAt(each, [part, ...rest], depth + 1)) : [];
  return [...foldersAt(folder, rest, depth), ...deeper];
}

function foldersIn(folder: string): string[] {
  return tryOr(() => readdirSync(folder, { withFileTypes: true }), [])
    .filter((entry) => entry.isDirectory() && !/^\.|^(?:node_modules|dist)$/.test(entry.name))
    .map(({ name }) => join(folder, name))
    .toSorted();
}

const byName = (folders: readonly string[]): Workspace["packages"] =>
  new Map(folders.map((each) => [readManifest(each).wholeName || basename(each), each]));

/** Returns the workspace that contains `folder`, or a workspace without packages if there is none. */
export function workspaceOf(folder: string): Workspace {
  for (let root = folder; ; root = dirname(root)) {
    const patterns = patternsOf(root);
    const isExcluded = (each: string): boolean =>
      patterns.some(
        (pattern) =>
          pattern.startsWith("!") &&
          ["", "/"].some((end) => matches(pattern.slice(1), relative(root, each) + end, "/")),
      );
    const folders = patterns
      .flatMap((pattern) => (pattern.startsWith("!") ? [] : foldersAt(root, pattern.split("/"))))
      .filter((each) => each !== root && !isExcluded(each));
    if (
      patterns.length > 0 &&
      (root === folder || folders.some((each) => `${folder}/`.startsWith(`${each}/`)))
    )
      return { root, packages: byName(folders) };
    if (root === dirname(root)) return { root: folder, packages: new Map() };
  }
}

/**
 * Returns the workspace packages below `root`, or else the packages in its subfolders, such as `backend` and
 * `frontend`.
 */
export function packagesBelow(root: string): Workspace {
  const declared = [...workspaceOf(root).packages].filter(([, folder]) => folder.startsWith(`${root}/`));
  const inside = foldersAt(root, ["*"]).filter(
    (each) => !/^(?:build|out|docs?|tests?|e2e|examples?)$/.test(basename(each)),
  );
  return { root, packages: declared.length > 0 ? new Map(declared) : byName(inside) };
}

/**
 * Returns the folders of the packages that match names, folders or globs, as `--filter` does. No filter
 * selects all.
 */
export function selectPackages({ root, packages }: Workspace, filters: readonly string[]): string[] {
  function isSelected(filter: string, name: string, folder: string): boolean {
    const plain = filter.replaceAll(/^!|^\.{3}\^?|\^?\.{3}$|[{}]/g, "");
    return (
      [name, name.replace(/^@[^/]*\//, "")].some((each) => matches(plain, each)) ||
      matches(resolve(root, plain), folder, "/")
    );
  }
  const wanted = filters.filter((filter) => !filter.startsWith("!"));
  return [...packages]
    .filter(([name, folder]) => wanted.length === 0 || wanted.some((each) => isSelected(each, name, folder)))
    .filter(
      ([name, folder]) => !filters.some((each) => each.startsWith("!") && isSelected(each, name, folder)),
    )
    .map(([, folder]) => folder);
}

function managerOf(folder: string): string {
  const { root } = workspaceOf(folder);
  const has = (name: string): boolean => isFile(join(root, name));
  const declared = /^(?:pnpm|yarn)/.exec(textOf(readJson(join(root, "package.json"))["packageManager"]))?.[0];
  return (
    declared ??
    (has("pnpm-lock.yaml") || has("pnpm-workspace.yaml") ? "pnpm" : has("yarn.lock") ? "yarn" : "npm")
  );
}

/** Returns the command to type in the folder `from` to run a script of the package in `folder`. */
export const scriptCommand = (from: string, folder: string, script: string): string =>
  commandIn(from, folder, `${managerOf(folder)} run ${script}`);

/** Returns the command to type in the folder `from` to add dev dependencies to the package in `folder`. */
export const installCommand = (from: string, folder: string, packages: readonly string[]): string =>
  commandIn(from, folder, `${managerOf(folder)} add -D ${packages.join(" ")}`);

export function commandIn(from: string, folder: string, command: string): string {
  const path = relative(from, folder);
  return path === ""
    ? command
    : `(cd ${/^[\w@./-]+$/.test(path) ? path : JSON.stringify(path)} && ${command})`;
}

/** Returns the workspace packages that a package depends on, directly or indirectly, in dependency order. */
export function siblingsOf(folder: string): string[] {
  const { packages } = workspaceOf(folder);
  const dependenciesOf = (from: string): string[] =>
    readManifest(from).dependencies.flatMap((name) => packages.get(name) ?? []);
  return inDependencyOrder([folder], dependenciesOf).slice(0, -1);
}
