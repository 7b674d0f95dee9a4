import { forEachChild, isTypeSyntax, type Node, tryParse } from "../files/syntax.ts";
import { memoized } from "../kernel/collections.ts";
import { applyEdits } from "./edits.ts";

/** A parsed source file, with the lookups that instrumentation needs. */
export interface SourceTree {
  readonly file: string;
  readonly text: string;
  /** The text with spaces in place of its comments. */
  readonly bareText: string;
  readonly isModule: boolean;
  readonly program: Node;
  /** All nodes except types, with parents before their children. */
  readonly nodes: readonly Node[];
  /** The node around this one, ignoring parentheses. */
  parentOf(node: Node): Node | undefined;
  /** The nodes that declare or assign a name, in any scope of the file. */
  writersOf(name: string): readonly Node[];
}

/** Returns null if the text has syntax errors. */
export function parseSource(file: string, text: string): SourceTree | null {
  const parsed = tryParse(file, text);
  if (parsed === null) return null;
  const parents = new Map<Node, Node | undefined>();
  const writers = new Map<string, Node[]>();
  function visit(node: Node, parent?: Node, writer?: Node): void {
    if (isTypeSyntax(node)) return;
    if (node.type === "ParenthesizedExpression") return visit(node.expression, parent, writer);
    parents.set(node, parent);
    if (node.type === "Identifier" && writer !== undefined)
      memoized(writers, node.name, () => []).push(writer);
    forEachChild(node, (child, field) => {
      const place = `${node.type}.${field}`;
      visit(child, node, WRITTEN.test(place) ? node : IN_PATTERN.test(place) ? writer : undefined);
    });
  }
  visit(parsed.program);
  return {
    file,
    text,
    bareText: applyEdits(
      text,
      parsed.comments.map(({ start, end }) => [start, end, ""]),
    ).code,
    isModule: parsed.module.hasModuleSyntax,
    program: parsed.program,
    nodes: [...parents.keys()],
    parentOf: (node) => parents.get(node),
    writersOf: (name) => writers.get(name) ?? [],
  };
}

const WRITTEN = /\.(?:id|params?)$|^Import.*\.local$|^(?:AssignmentExpression|For..Statement)\.left$|^Update/;
const IN_PATTERN = /^(?:ObjectPattern|ArrayPattern|RestElement|Property\.value|AssignmentPattern\.left)/;

export const withoutParentheses = (node: Node): Node =>
  node.type === "ParenthesizedExpression" ? withoutParentheses(node.expression) : node;
