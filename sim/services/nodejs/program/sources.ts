import { isAbsolute } from "node:path";
import { explainLoading } from "./check-program.ts";
import { requireFile } from "./program-error.ts";
import { projectFiles } from "./resolve/module-files.ts";
import { isInstalled } from "./resolve/packages.ts";
import { resolveInProject } from "./resolve/resolve.ts";
import { type Node, oxc, parse, walk } from "./transform/syntax.ts";

/**
 * The string literals in a program's own files, and not in the packages that it uses.
 *
 * @param file where it begins, absolute
 * @throws ProgramError
 */
export function textsIn(file: string): readonly string[] {
  requireFile(file);
  const sources = new Set<string>();
  const texts = new Set<string>();
  function add(path: string): void {
    const text = projectFiles.read(path);
    sources.add(path);
    if (path.endsWith(".json")) return;
    const isModule = oxc().parseSync(path, text, { sourceType: "unambiguous" }).module.hasModuleSyntax;
    walk(parse(path, text, { sourceType: isModule ? "module" : "commonjs" }).program, (node) => {
      if (node.type === "Literal" && typeof node.value === "string") texts.add(node.value);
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
  return [...texts];
}

function specifierIn(node: Node): Node | null | undefined {
  if ("importKind" in node && node.importKind === "type") return null;
  if ("source" in node) return node.source;
  const isRequire =
    node.type === "CallExpression" && node.callee.type === "Identifier" && node.callee.name === "require";
  return isRequire ? node.arguments[0] : null;
}
