/**
 * Adds a coverage counter to each statement, function, branch and `catch` block of JavaScript or TypeScript.
 * It keeps all line numbers, and marks each insertion.
 */
import type { CodePoint } from "../contract/code-coverage.ts";
import { createLocator, forEachChild, isTypeSyntax, type Node } from "../files/syntax.ts";
import { applyEdits, type Edit, type Edited } from "./edits.ts";

/** Code without line breaks to put around a node. */
export interface Wrapper {
  readonly before: string;
  readonly after: string;
  /** Replaces text between the node's children, such as an operator. */
  readonly edit?: Edit;
}

export interface InstrumentOptions {
  /** An expression for the object that has the array `counts`. */
  readonly runtime: string;
  readonly statementName: (node: Node) => string;
  /** Further instrumentation of a node, from the outermost wrapper to the innermost. */
  readonly wrappersOf?: (node: Node) => readonly Wrapper[];
}

export interface Instrumented extends Edited {
  /**
   * The code location of each counter, indexed by counter number. Positions refer to the text before
   * instrumentation.
   */
  readonly points: readonly CodePoint[];
}

export const withoutCounters = (code: string): string => code.replaceAll(/\/\*\$<\*\/.*?\/\*\$>\*\//g, "");

const UNCOUNTED = /^(?:Block|Empty)Statement$|^(?:Function|Import|ExportAll)Declaration$/;
const WITH_STATEMENTS = /^(?:Program|BlockStatement|StaticBlock|TSModuleBlock)$/;
const WITH_BODY = /^(?:For|ForIn|ForOf|While|DoWhile|With)Statement$/;

export function instrument(text: string, program: Node, options: InstrumentOptions): Instrumented {
  const edits: Edit[] = [];
  const found: { readonly kind: CodePoint[0]; readonly start: number; readonly name: string }[] = [];
  const insert = (at: number, code: string): void => void edits.push([at, at, `/*$<*/${code}/*$>*/`]);
  const counter = (kind: CodePoint[0], { start }: Node, name = ""): string =>
    `${options.runtime}.counts[${found.push({ kind, start, name }) - 1}]++`;
  const statementCounter = (node: Node): string => counter("statement", node, options.statementName(node));

  function statement(node: Node): void {
    const inner = "declaration" in node ? node.declaration : node;
    if (inner !== null && !UNCOUNTED.test(inner.type) && !isDirective(node) && !isTypeSyntax(inner))
      insert(node.start, `;${statementCounter(node)};`);
    visit(node);
  }

  function inBraces(node: Node, first = ""): void {
    insert(node.start, `{${first};`);
    statement(node);
    insert(node.end, "}");
  }

  function inParentheses(node: Node, first: string): void {
    insert(node.start, `(${first},`);
    visit(node);
    insert(node.end, ")");
  }

  function visitChild(node: Node, child: Node, field: string, name: string): void {
    const arm = ["consequent", "alternate"].indexOf(field);
    if (node.type === "IfStatement" && arm >= 0) {
      inBraces(child, counter("branch", node, String(arm)));
      if (node.alternate === null) insert(child.end, `else{${counter("branch", node, "1")}}`);
    } else if (node.type === "ConditionalExpression" && arm >= 0)
      inParentheses(child, counter("branch", node, String(arm)));
    else if (node.type === "SwitchStatement" && child.type === "SwitchCase") {
      insert(
        child.consequent[0]?.start ?? child.end,
        `${counter("branch", node, String(node.cases.indexOf(child)))};`,
      );
      visit(child);
    } else if (node.type === "SwitchCase" && arm === 0) statement(child);
    else if (field !== "body") visit(child, node);
    else if (WITH_BODY.test(node.type)) inBraces(child);
    else if (node.type === "CatchClause") enter(child, counter("catch", node));
    else if (node.type.includes("Function"))
      enter(child, counter("function", node, name) + (name === ".catch" ? `,${counter("catch", node)}` : ""));
    else if (WITH_STATEMENTS.test(node.type)) statement(child);
    else visit(child, node);
  }

  function enter(body: Node, first: string): void {
    if (body.type !== "BlockStatement") return inParentheses(body, `${first},${statementCounter(body)}`);
    insert(body.body.findLast(isDirective)?.end ?? body.start + 1, `;${first};`);
    visit(body);
  }

  function visit(node: Node, parent?: Node): void {
    if (isTypeSyntax(node)) return;
    const wrappers = options.wrappersOf?.(node) ?? [];
    for (const { before, edit } of wrappers) {
      // After a division sign, the marker of the insertion would start a line comment.
      if (text[node.start - 1] === "/") edits.push([node.start, node.start, " "]);
      insert(node.start, before);
      if (edit !== undefined) edits.push(edit);
    }
    const name = node.type.includes("Function") ? functionName(node, parent) : "";
    forEachChild(node, (child, field) => visitChild(node, child, field, name));
    for (const { after } of wrappers.toReversed()) insert(node.end, after);
  }

  visit(program);
  const locate = createLocator(text);
  const points: CodePoint[] = [];
  for (const [index, { kind, start, name }] of [...found.entries()].sort(([, a], [, b]) => a.start - b.start))
    points[index] = [kind, ...locate(start), name];
  return { ...applyEdits(text, edits), points };
}

const isDirective = (node: Node): boolean => "directive" in node && typeof node.directive === "string";

/** A callback is named after the method that it is passed to, such as `.catch`. */
export function functionName(node: Node, parent: Node | undefined): string {
  if (
    parent?.type === "CallExpression" &&
    parent.callee.type === "MemberExpression" &&
    parent.callee.property.type === "Identifier"
  )
    return `.${parent.callee.property.name}`;
  const names = [node, parent].map(
    (each) => each && ("key" in each ? each.key : "id" in each ? each.id : null),
  );
  for (const name of names) {
    if (name?.type === "Identifier") return name.name;
    if (name?.type === "PrivateIdentifier") return `#${name.name}`;
    if (name?.type === "Literal" && typeof name.value === "string") return name.value;
  }
  return "anonymous";
}
