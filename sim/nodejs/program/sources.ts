import { isAbsolute } from "node:path";
import { explainLoading } from "./check-program.ts";
import { requireFile } from "./program-error.ts";
import { projectFiles } from "./resolve/module-files.ts";
import { isInstalled } from "./resolve/packages.ts";
import { resolveInProject } from "./resolve/resolve.ts";
import { type Node, oxc, parse, walk } from "./transform/syntax.ts";

/**
 * The texts of a program's own files, by their paths, and not of the packages that it uses.
 *
 * @param file where it begins, absolute
 * @throws ProgramError
 */
export async function sourcesOf(file: string): Promise<ReadonlyMap<string, string>> {
  requireFile(file);
  const sources = new Map<string, string>();
  function add(path: string): void {
    const text = projectFiles.read(path);
    sources.set(path, text);
    if (path.endsWith(".json")) return;
    const isModule = oxc().parseSync(path, text, { sourceType: "unambiguous" }).module.hasModuleSyntax;
    walk(parse(path, text, { sourceType: isModule ? "module" : "commonjs" }).program, (node) => {
      const specifier = specifierIn(node);
      const found = specifier?.type === "Literal" ? resolveInProject(String(specifier.value), path) : null;
      if (found === null || !isAbsolute(found) || found.endsWith(".node")) return;
      if (!isInstalled(found) && !sources.has(found)) add(found);
    });
  }
  try {
    add(projectFiles.realPath(file));
  } catch (error) {
    throw explainLoading(file, error);
  }
  return sources;
}

function specifierIn(node: Node): Node | null | undefined {
  if ("importKind" in node && node.importKind === "type") return null;
  if ("source" in node) return node.source;
  const isRequire =
    node.type === "CallExpression" && node.callee.type === "Identifier" && node.callee.name === "require";
  return isRequire ? node.arguments[0] : null;
}
