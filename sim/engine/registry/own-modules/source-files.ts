/** Finds the user's source files that a module imports, directly or through others, without running them. */
import { readFileSync, realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";
import { packageFile } from "../../files/package-files.ts";
import type { Node } from "../../files/syntax.ts";
import { parseSource, type SourceTree } from "../../instrument/source-tree.ts";
import { tryOr } from "../../kernel/try-or.ts";
import { isOwnCode, ownPackage, writtenFile } from "./module-hooks.ts";

const SIMULATOR_FOLDERS = ["dist/", "src/", "sim/", "packages/"].map((name) => packageFile(name).href);

/** Leaves out the files that cannot be found or parsed, since loading the module reports those. */
export function sourceFilesOf(entry: string): SourceTree[] {
  const files = new Set([tryOr(() => realpathSync(entry), null)]);
  const trees: SourceTree[] = [];
  for (const file of files) {
    if (file === null) continue;
    const { href } = pathToFileURL(file);
    if (!isOwnCode(href) || SIMULATOR_FOLDERS.some((folder) => href.startsWith(folder))) continue;
    const tree = parseSource(file, readFileSync(file, "utf8").replace(/^\uFEFF/, ""));
    if (tree === null) continue;
    trees.push(tree);
    for (const specifier of tree.nodes.flatMap(specifiersIn))
      if (ownPackage(specifier) === undefined) files.add(tryOr(() => resolveFile(specifier, href), null));
  }
  return trees;
}

function specifiersIn(node: Node): string[] {
  const isRequire =
    node.type === "CallExpression" && node.callee.type === "Identifier" && node.callee.name === "require";
  const source = isRequire ? node.arguments[0] : "source" in node ? node.source : null;
  return source?.type === "Literal" && typeof source.value === "string" ? [source.value] : [];
}

function resolveFile(specifier: string, parent: string): string {
  const name = writtenFile(specifier, parent) ?? specifier;
  return realpathSync(name.startsWith("file:") ? fileURLToPath(name) : createRequire(parent).resolve(name));
}
