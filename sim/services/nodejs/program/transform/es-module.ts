/**
 * Turns an ES module into a generator function, so that each start of a program can run it again. The
 * generator's first step provides the exports, and its second evaluates the body. Each import becomes a
 * function that reads the exported variable, which preserves live bindings and the temporal dead zone:
 *
 *     import { a } from "x";        let a; $link([() => b], ($all) => { a = $all[0] }); yield;
 *     export const b = a + 1;       const b = a() + 1;
 */
import type { ESTree } from "rolldown/utils";
import { applyEdits, type Edit, type Edited } from "../../../../engine/instrument/edits.ts";
import { declaredBy, findReferences, isFunction } from "./references.ts";
import { IMPORT, importEdits } from "./script.ts";
import {
  createLocator,
  forEachChild,
  importedName,
  nameOf,
  type Node,
  parse,
  type Position,
} from "../../../../engine/files/syntax.ts";

export interface Request {
  readonly specifier: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly position: Position;
}

/** An import: the index of its module in `requests`, and the export name, or null for the namespace. */
export type Imported = readonly [request: number, name: string | null];

export interface ModuleShape {
  readonly requests: Request[];
  /** The imports, in the order in which the generated code receives their bindings. */
  readonly imports: Imported[];
  /** The export names, in the order in which the generated code provides their bindings. */
  readonly exports: string[];
  readonly reexports: (readonly [name: string, from: Imported])[];
  /** The indexes in `requests` of the `export *` statements. */
  readonly stars: number[];
  readonly isAsync: boolean;
}

export interface TransformedModule extends Edited {
  /** The start of the generator function, which goes before the module's first line. */
  readonly head: string;
  readonly shape: ModuleShape;
}

export type Binding = () => unknown;

/** @param reach called at the original position of each import statement, with its index in `requests` */
export type ModuleFunction = (
  link: (exports: readonly Binding[], setImports: (imports: readonly Binding[]) => void) => void,
  reach: (request: number) => void,
) => Generator | AsyncGenerator;

interface Draft {
  readonly text: string;
  readonly shape: ModuleShape;
  readonly edits: Edit[];
  /** The imports, keyed by local variable name. */
  readonly imported: Map<string, Imported>;
  /** Maps each export name to its local variable. */
  readonly exported: Map<string, string>;
  readonly locate: (offset: number) => Position;
}

const [LINK, REACH, ALL, DEFAULT] = ["$sim$link", "$sim$reach", "$sim$all", "$sim$default"] as const;

export function transformModule(file: string, text: string): TransformedModule {
  const parsed = parse(file, text, { lang: "js", sourceType: "module" });
  const { program } = parsed;
  const isAsync = text.includes("await") && awaits(program);
  const shape: ModuleShape = { requests: [], imports: [], exports: [], reexports: [], stars: [], isAsync };
  const edits = importEdits(text, parsed);
  const draft: Draft = {
    text,
    shape,
    edits,
    imported: new Map(),
    exported: new Map(),
    locate: createLocator(text),
  };
  for (const { start } of parsed.module.importMetas) edits.push([start, start + IMPORT.length, IMPORT]);
  for (const statement of program.body) readStatement(draft, statement);
  findReferences(program, new Set(draft.imported.keys()), ({ name, start, end }, use) => {
    const read = { plain: `${name}()`, shorthand: `${name}:${name}()`, constructed: `(${name}())` };
    edits.push([start, end, read[use]]);
  });
  return { ...applyEdits(text, edits), head: finishHead(draft), shape };
}

function awaits(node: Node): boolean {
  let isFound =
    node.type === "AwaitExpression" ||
    (node.type === "ForOfStatement" && node.await) ||
    (node.type === "VariableDeclaration" && node.kind === "await using");
  if (!isFunction(node)) forEachChild(node, (child) => (isFound ||= awaits(child)));
  return isFound;
}

function readStatement(draft: Draft, node: Node): void {
  const { shape, edits, imported, exported } = draft;
  if (node.type === "ImportDeclaration") {
    const request = addRequest(draft, node, node.source);
    for (const each of node.specifiers) imported.set(each.local.name, [request, importedName(each)]);
  } else if (node.type === "ExportAllDeclaration") {
    const request = addRequest(draft, node, node.source);
    if (node.exported === null) shape.stars.push(request);
    else shape.reexports.push([nameOf(node.exported), [request, null]]);
  } else if (node.type === "ExportDefaultDeclaration") {
    exported.set("default", declareDefault(draft, node));
  } else if (node.type === "ExportNamedDeclaration" && node.source !== null) {
    const request = addRequest(draft, node, node.source);
    for (const each of node.specifiers)
      shape.reexports.push([nameOf(each.exported), [request, nameOf(each.local)]]);
  } else if (node.type === "ExportNamedDeclaration") {
    edits.push([node.start, node.declaration?.start ?? node.end, ";"]);
    for (const name of declaredBy(node.declaration)) exported.set(name, name);
    for (const each of node.specifiers) exported.set(nameOf(each.exported), nameOf(each.local));
  }
}

function addRequest(
  { shape: { requests }, edits, locate }: Draft,
  { start, end, attributes }: Pick<ESTree.ImportDeclaration, "start" | "end" | "attributes">,
  source: ESTree.StringLiteral,
): number {
  edits.push([start, end, `${REACH}(${requests.length});`]);
  requests.push({
    specifier: source.value,
    attributes: Object.fromEntries(attributes.map(({ key, value }) => [nameOf(key), value.value])),
    position: locate(source.start),
  });
  return requests.length - 1;
}

const DEFAULT_FUNCTION = `${DEFAULT}Function`;

function declareDefault(
  { text, edits }: Draft,
  { start, declaration }: ESTree.ExportDefaultDeclaration,
): string {
  const [name] = declaration.type.endsWith("Declaration") ? declaredBy(declaration) : [];
  if (name !== undefined) {
    edits.push([start, declaration.start, ";"]);
    return name;
  }
  if (declaration.type === "FunctionDeclaration") {
    // The function must stay a hoisted declaration, since an import cycle may call it before this module's
    // body has run.
    const { async, generator, params, body } = declaration;
    const head = `;${async ? "async " : ""}function${generator ? "*" : ""} ${DEFAULT_FUNCTION}(`;
    const end = params[0]?.start ?? body?.start ?? text.length;
    edits.push([start, end, params.length === 0 ? `${head})` : head]);
    return DEFAULT_FUNCTION;
  }
  // Defining the value as a property gives an anonymous class or function the name "default".
  edits.push(
    [start, declaration.start, `;const ${DEFAULT}={default:`],
    [declaration.end, declaration.end, "}.default;"],
  );
  return DEFAULT;
}

function finishHead({ shape, imported, exported }: Draft): string {
  const bindings: string[] = [];
  for (const [name, variable] of exported) {
    const from = imported.get(variable);
    if (from === undefined) {
      shape.exports.push(name);
      bindings.push(`()=>${variable}`);
    } else shape.reexports.push([name, from]);
  }
  shape.imports.push(...imported.values());
  const variables = [...imported.keys()];
  const isNameless = exported.get("default") === DEFAULT_FUNCTION;
  return [
    `${shape.isAsync ? "async " : ""}function*(${LINK},${REACH}){"use strict";`,
    variables.length === 0 ? "" : `var ${variables.join()};`,
    isNameless ? `({}).constructor.defineProperty(${DEFAULT_FUNCTION},"name",{value:"default"});` : "",
    `${LINK}([${bindings.join()}],${ALL}=>{${variables.map((name, index) => `${name}=${ALL}[${index}]`).join()}});yield;`,
  ].join("");
}
