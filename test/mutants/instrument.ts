import { parseAst } from "rolldown/parseAst";
import { isTypeSyntax } from "../../sim/engine/files/syntax.ts";
import { type Change, canBeLeftOut, changesOf, part, type SyntaxNode, TESTED } from "./operators.ts";

/** One small change of the code, as a slip could make it. */
export interface Mutant {
  /** Switches it on: see `switch.ts`. */
  readonly number: number;
  readonly file: string;
  /** From 1. */
  readonly line: number;
  readonly column: number;
  readonly from: string;
  /** Empty for a statement that is left out. */
  readonly to: string;
}

export interface Instrumented {
  /** The code with all its mutants. With none of them switched on, it does what it did before. */
  readonly code: string;
  readonly mutants: readonly Mutant[];
}

/** The function that the code asks whether a mutant is on. */
export const SWITCH = "isOn$";

/** @param firstNumber the number of the first mutant; the others follow it */
export function instrument(source: string, file: string, firstNumber: number): Instrumented {
  const mutants: Mutant[] = [];
  const plain = (node: SyntaxNode): string => source.slice(node.start, node.end);

  function add(node: SyntaxNode, to: string): string {
    const before = source.slice(0, node.start).split("\n");
    const number = firstNumber + mutants.length;
    const column = (before.at(-1)?.length ?? 0) + 1;
    mutants.push({ number, file, line: before.length, column, from: plain(node), to });
    return `${SWITCH}(${number})`;
  }

  /** The text of a node in which each part has its own mutants. */
  function inside(node: SyntaxNode): string {
    let text = "";
    let at = node.start;
    for (const child of childrenOf(node)) {
      text += source.slice(at, child.start) + render(child, node);
      at = child.end;
    }
    return text + source.slice(at, node.end);
  }

  function render(node: SyntaxNode, parent: SyntaxNode): string {
    if (canBeLeftOut(node, plain)) {
      return `{ if (!${add(node, "")}) ${inside(node)} }`;
    }
    const changes: readonly Change[] = isReplaceable(node, parent) ? changesOf(node, plain) : [];
    const isTest = TESTED.has(parent.type) && parent["test"] === node;
    const constants: readonly Change[] =
      isTest && node.type !== "Literal" ? [{ shown: "true" }, { shown: "false" }] : [];
    const all = [...changes, ...constants].map(
      ({ shown, code = shown }) => `${add(node, shown)} ? (${code}) : `,
    );
    return all.length === 0 ? inside(node) : `(${all.join("")}(${inside(node)}))`;
  }

  const program = parseAst(source, { lang: "ts" }, file) as unknown as SyntaxNode;
  // A program begins at its first statement, and comments stand before that.
  const code = source.slice(0, program.start) + inside(program) + source.slice(program.end);
  return { code, mutants };
}

/** Whether an expression can stand in parentheses here. */
function isReplaceable(node: SyntaxNode, parent: SyntaxNode): boolean {
  if (parent.type === "ChainExpression" || parent.type === "ImportAttribute") return false;
  // `a?.b.filter(f)` is one chain, which parentheses would cut.
  if (node.type === "CallExpression" && isInChain(node)) return false;
  return !(parent.type.endsWith("Property") && parent["key"] === node && parent["computed"] !== true);
}

function isInChain(node: SyntaxNode): boolean {
  if (node["optional"] === true) return true;
  if (node.type === "CallExpression") return isInChain(part(node, "callee"));
  return node.type === "MemberExpression" && isInChain(part(node, "object"));
}

/** Only values, not types, in the order of the text. */
export function childrenOf(node: SyntaxNode): readonly SyntaxNode[] {
  if (NAMES_ONLY.has(node.type)) return [];
  return Object.entries(node)
    .filter(([field]) => field !== "key" || node["shorthand"] !== true)
    .flatMap(([, value]) => (Array.isArray(value) ? value : [value]) as readonly unknown[])
    .filter(isNode)
    .filter((child) => !isTypeSyntax(child))
    .sort((a, b) => a.start - b.start);
}

const NAMES_ONLY = new Set(["ImportDeclaration", "ExportSpecifier", "ExportAllDeclaration"]);

function isNode(value: unknown): value is SyntaxNode {
  return typeof value === "object" && value !== null && "type" in value && "start" in value;
}
