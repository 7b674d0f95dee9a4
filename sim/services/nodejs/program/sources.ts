import { isAbsolute } from "node:path/posix";
import { inputsSoFar } from "../files/inputs.ts";
import { explainLoading } from "./check-program.ts";
import { requireFile } from "./program-error.ts";
import { projectFiles } from "./resolve/module-files.ts";
import { isInstalled } from "./resolve/packages.ts";
import { resolveInProject } from "./resolve/resolve.ts";
import { type Node, oxc, parse, walk } from "../../../engine/files/syntax.ts";
import { isOfSimulator } from "../host/paths.ts";

export interface OwnSource {
  readonly path: string;
  readonly text: string;
  readonly program: Node;
}

/**
 * Parses a program's own files, excluding installed packages.
 *
 * @param file the absolute path of the entry file
 * @throws ProgramError
 */
export function ownSources(file: string): readonly OwnSource[] {
  requireFile(file);
  const sources = new Map<string, OwnSource>();
  function add(path: string): void {
    const text = projectFiles.read(path);
    const isModule = oxc().parseSync(path, text, { sourceType: "unambiguous" }).module.hasModuleSyntax;
    const { program } = parse(path, text, { sourceType: isModule ? "module" : "commonjs" });
    sources.set(path, { path, text, program });
    walk(program, (node) => {
      const specifier = specifierIn(node);
      const found = specifier?.type === "Literal" ? resolveInProject(String(specifier.value), path) : null;
      if (found === null || !isAbsolute(found) || /\.(?:node|json)$/.test(found)) return;
      if (!isInstalled(found) && !isOfSimulator(found) && !sources.has(found)) add(found);
    });
  }
  try {
    add(projectFiles.realPath(file));
  } catch (error) {
    throw explainLoading(file, error);
  }
  return [...sources.values()];
}

function stringLiteralsIn(program: Node): string[] {
  const texts: string[] = [];
  walk(program, (node) => {
    if (node.type === "Literal" && typeof node.value === "string") texts.push(node.value);
  });
  return texts;
}

/** The string literals in a program's own files. @throws ProgramError */
export function textsIn(file: string): readonly string[] {
  return [...new Set(ownSources(file).flatMap(({ program }) => stringLiteralsIn(program)))];
}

/** Larger package files are skipped, because they are bundles, such as a web UI. */
const PACKAGE_FILE_LENGTH_MAX = 200_000;

const loadedFromPackages = (): string[] =>
  [...inputsSoFar().keys()]
    .flatMap((input) => /^file (.*\.[cm]?js)$/s.exec(input)?.[1] ?? [])
    .filter(isInstalled);

/**
 * Returns the string literals in the package files that programs have loaded so far, considering only files
 * that match `wanted`.
 */
export function textsInPackages(wanted: RegExp): readonly string[] {
  const paths = loadedFromPackages().toSorted();
  const texts = paths.flatMap((path) => {
    const text = projectFiles.kindOf(path) === "file" && !isOfSimulator(path) ? projectFiles.read(path) : "";
    if (text.length > PACKAGE_FILE_LENGTH_MAX || !wanted.test(text)) return [];
    return stringLiteralsIn(oxc().parseSync(path, text, { sourceType: "unambiguous" }).program);
  });
  return [...new Set(texts)];
}

/**
 * Whether a started program has loaded the `graphql` package, or mentions GraphQL in a path or import. An
 * installed package is not enough, since many tools depend on it.
 *
 * @throws ProgramError
 */
export const usesGraphql = (file: string): boolean =>
  loadedFromPackages().some((path) => path.includes("/node_modules/graphql/")) ||
  textsIn(file).some((text) => /^\S*graphql\S*$/i.test(text));

/**
 * Like `usesGraphql`, but for use before the program starts, so an installed package is enough. @throws
 * ProgramError
 */
export const mayUseGraphql = (file: string): boolean =>
  resolveInProject("graphql", file) !== null || usesGraphql(file);

function specifierIn(node: Node): Node | null | undefined {
  if ("importKind" in node && node.importKind === "type") return null;
  if ("source" in node) return node.source;
  const isRequire =
    node.type === "CallExpression" && node.callee.type === "Identifier" && node.callee.name === "require";
  return isRequire ? node.arguments[0] : null;
}
