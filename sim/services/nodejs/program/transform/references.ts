/** Scope analysis of strict-mode code: which identifiers refer to a module's imports. */
import { forEachChild, type Node } from "../../../../engine/files/syntax.ts";

export const isFunction = ({ type }: Node): boolean =>
  type === "FunctionDeclaration" || type === "FunctionExpression" || type === "ArrowFunctionExpression";

/** The variables that a declaration or a pattern introduces. */
export function declaredBy(node: Node | null): string[] {
  if (node === null) return [];
  if (node.type === "Identifier") return [node.name];
  if (node.type === "VariableDeclaration") return node.declarations.flatMap(({ id }) => declaredBy(id));
  if (node.type === "FunctionDeclaration" || node.type === "ClassDeclaration") return declaredBy(node.id);
  if (node.type === "ObjectPattern") return node.properties.flatMap(declaredBy);
  if (node.type === "ArrayPattern") return node.elements.flatMap(declaredBy);
  if (node.type === "Property") return declaredBy(node.value);
  if (node.type === "AssignmentPattern") return declaredBy(node.left);
  return node.type === "RestElement" ? declaredBy(node.argument) : [];
}

/** Returns the names declared with `var` anywhere in a function body, including nested blocks. */
function hoistedIn(node: Node, found: string[] = []): string[] {
  if (node.type === "VariableDeclaration" && node.kind === "var") found.push(...declaredBy(node));
  else if (!/(?:Expression|Declaration)$/.test(node.type))
    forEachChild(node, (child) => hoistedIn(child, found));
  return found;
}

function scopeOf(node: Node, parent: Node): readonly string[] {
  if (node.type === "BlockStatement" || node.type === "StaticBlock") {
    const names = node.body.flatMap(declaredBy);
    return node.type === "StaticBlock" || isFunction(parent) ? hoistedIn(node, names) : names;
  }
  if (node.type === "FunctionExpression") return [node.id, ...node.params].flatMap(declaredBy);
  if (node.type === "FunctionDeclaration" || node.type === "ArrowFunctionExpression")
    return node.params.flatMap(declaredBy);
  if (node.type === "ClassExpression") return declaredBy(node.id);
  if (node.type === "CatchClause") return declaredBy(node.param);
  if (node.type === "SwitchStatement")
    return node.cases.flatMap((each) => each.consequent.flatMap(declaredBy));
  const isLoop = node.type === "ForInStatement" || node.type === "ForOfStatement";
  const head = isLoop ? node.left : node.type === "ForStatement" ? node.init : null;
  return head?.type === "VariableDeclaration" ? declaredBy(head) : [];
}

/**
 * How an identifier is used. `shorthand` is `{ name }`. `constructed` is `new name.Class()`, where a call
 * needs parentheses.
 */
export type Use = "plain" | "shorthand" | "constructed";

const WITHOUT_REFERENCES: ReadonlySet<string> = new Set([
  "ImportDeclaration",
  "ExportAllDeclaration",
  "ExportSpecifier",
  "MetaProperty",
]);

/** Calls `found` for each use of one of `names` that no inner declaration shadows. */
export function findReferences(
  program: Node,
  names: ReadonlySet<string>,
  found: (identifier: Node & { readonly name: string }, use: Use) => void,
): void {
  function visit(node: Node, parent: Node, outer: ReadonlySet<string>, use: Use): void {
    if (node.type === "Identifier" && outer.has(node.name)) found(node, use);
    if (node.type === "Identifier" || WITHOUT_REFERENCES.has(node.type)) return;
    const shadowed = scopeOf(node, parent).filter((name) => outer.has(name));
    const inner =
      shadowed.length === 0 ? outer : new Set([...outer].filter((name) => !shadowed.includes(name)));
    forEachChild(node, (child, field) => {
      const isName = (field === "key" || field === "property") && !("computed" in node && node.computed);
      if (isName || field === "label") return;
      visit(child, node, field === "discriminant" ? outer : inner, useOf(node, field, use));
    });
  }
  if (names.size > 0) visit(program, program, names, "plain");
}

function useOf(parent: Node, field: string, ofParent: Use): Use {
  if (parent.type === "Property" && parent.shorthand) return "shorthand";
  if (parent.type === "NewExpression" && field === "callee") return "constructed";
  return field === "object" || field === "tag" ? ofParent : "plain";
}
