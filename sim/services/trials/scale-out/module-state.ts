/** Finds the module-level variables that keep state between requests and that a given request used. */
import { readFileSync } from "node:fs";
import { commandFolder, resolve } from "../../nodejs/host/paths.ts";
import { forEachChild, type Node, parse } from "../../../engine/files/syntax.ts";
import { isFunction } from "../../nodejs/program/transform/references.ts";

interface Variable {
  readonly name: string;
  readonly line: number;
}

/** The mutating methods of `Map`, `Set` and `Array`. */
const MUTATORS = new Set(["set", "add", "delete", "clear", "push", "unshift", "splice"]);

/** @param lines the executed source lines, by file */
export function variablesOf(
  lines: ReadonlyMap<string, ReadonlySet<number>>,
): (Variable & { readonly file: string })[] {
  return [...lines].flatMap(([file, ran]) => {
    try {
      const text = readFileSync(resolve(commandFolder(), file), "utf8");
      return variablesIn(file, text, ran).map((each) => ({ ...each, file }));
    } catch {
      // The file exists only on a simulated disk, or is in another language.
      return [];
    }
  });
}

/**
 * The module variables and class-field collections that some function mutates, and that a statement on the
 * lines `ran` uses.
 */
export function variablesIn(file: string, text: string, ran: ReadonlySet<number>): Variable[] {
  const { program } = parse(file, text, { sourceType: "unambiguous" });
  const lineOf = ({ start }: Node): number => text.slice(0, start).split("\n").length;
  const declared = new Map(program.body.flatMap(declarationsIn));
  const [changed, used] = [new Set<string | undefined>(), new Set<string>()];
  /** @param statement the innermost enclosing statement, or null outside functions */
  function visit(node: Node, statement: Node | null): void {
    const name = rootOf(node) ?? "";
    if (statement !== null) changed.add(changedBy(node, declared));
    if (statement !== null && declared.has(name) && ran.has(lineOf(statement))) used.add(name);
    forEachChild(node, (child, field) => {
      if ((field === "property" || field === "key") && "computed" in node && !node.computed) return;
      const isStatement = child.type.endsWith("Statement") || child.type === "VariableDeclaration";
      visit(child, isFunction(node) || (statement !== null && isStatement) ? child : statement);
    });
  }
  visit(program, null);
  return [...declared].flatMap(([name, node]) =>
    used.has(name) && changed.has(name) ? { name, line: lineOf(node) } : [],
  );
}

function declarationsIn(node: Node): [name: string, value: Node][] {
  if (node.type === "ExportNamedDeclaration") return node.declaration ? declarationsIn(node.declaration) : [];
  if (node.type === "ClassDeclaration")
    return node.body.body.flatMap((field): [string, Node][] =>
      field.type === "PropertyDefinition" && field.value && isCollection(field.value)
        ? [[`this.${rootOf(field.key)}`, field.value]]
        : [],
    );
  if (node.type !== "VariableDeclaration") return [];
  return node.declarations.flatMap(({ id, init }): [string, Node][] =>
    id.type === "Identifier" ? [[id.name, init ?? id]] : [],
  );
}

/** The variable at the root of an expression: `a` for `a.b[c]`, and `this.a` for `this.a.b`. */
function rootOf(node: Node): string | undefined {
  if (node.type === "MemberExpression")
    return node.object.type === "ThisExpression" ? `this.${rootOf(node.property)}` : rootOf(node.object);
  return node.type === "Identifier"
    ? node.name
    : node.type === "PrivateIdentifier"
      ? `#${node.name}`
      : undefined;
}

/** Only built-in collections count, since a Redis client also has a `set` method. */
const isCollection = (node: Node | undefined): boolean =>
  node?.type === "NewExpression"
    ? ["Map", "Set"].includes(rootOf(node.callee) ?? "")
    : node?.type === "ArrayExpression" || node?.type === "ObjectExpression";

function changedBy(node: Node, declared: ReadonlyMap<string, Node>): string | undefined {
  if (node.type === "AssignmentExpression") return rootOf(node.left);
  if (node.type === "UpdateExpression") return rootOf(node.argument);
  if (node.type !== "CallExpression" || node.callee.type !== "MemberExpression") return undefined;
  const name = rootOf(node.callee) ?? "";
  return MUTATORS.has(rootOf(node.callee.property) ?? "") && isCollection(declared.get(name))
    ? name
    : undefined;
}
