/**
 * Copies expressions that have no side effects, so that they can be evaluated where the program skips them.
 * Reading a property is assumed to have no side effect, unless the policy has a getter of that name.
 */
import { forEachChild, isTypeSyntax, type Node } from "../files/syntax.ts";
import { applyEdits, type Edit } from "./edits.ts";
import type { SourceTree } from "./source-tree.ts";

const PURE_EXPRESSION =
  /^(?:Identifier|PrivateIdentifier|Literal|Template\w+|(?:This|Member|Chain|Binary|Logical|Unary|Conditional|Parenthesized|Array|TS\w+)Expression)$/;
const PURE_IN_FUNCTION = /^(?:(?:Block|Return|If)Statement|VariableDeclarat\w+|ObjectPattern|Property)$/;
const PURE_GLOBAL = /^(?:Math\.(?:min|max|abs|floor|ceil)|Array\.isArray|Object\.(?:is|hasOwn))$/;
const READING_METHOD = /^(?:has|get|at|includes|indexOf|startsWith|endsWith)$/;
const SEARCHING_METHOD = /^(?:some|every|find|findIndex|filter)$/;

export interface PureContext {
  readonly tree: SourceTree;
  /** An expression for the file's `FileRecording`. */
  readonly runtime: string;
  /** The names of the getters in all files of the policy, or null if any property may be one. */
  readonly getters: ReadonlySet<string> | null;
}

export function getterNames({ nodes, text }: SourceTree): string[] {
  return nodes.flatMap((node) =>
    "key" in node && "kind" in node && node.kind === "get" ? text.slice(node.key.start, node.key.end) : [],
  );
}

/**
 * Returns an expression's code on one line, or null if it may have side effects. The code throws rather than
 * call a method of anything but a built-in collection.
 */
export function pureCode(expression: Node, { tree, runtime, getters }: PureContext): string | null {
  if (getters === null) return null;
  const edits: Edit[] = [];
  const textOf = ({ start, end }: Node): string => tree.bareText.slice(start, end);
  const insert = (at: number, code: string) =>
    edits.push([at - expression.start, at - expression.start, code]);

  /** @param callers the functions through which the expression reaches this node */
  function isPure(node: Node, callers: readonly Node[]): boolean {
    if (isTypeSyntax(node)) return !("expression" in node);
    if (node.type === "CallExpression") return isPureCall(node, callers);
    if (node.type === "UnaryExpression" && node.operator === "delete") return false;
    if (node.type.endsWith("Identifier") && getters?.has(textOf(node))) return false;
    if (node.type === "MemberExpression" && node.computed && getters?.size !== 0) return false;
    if (node.type.endsWith("Literal") && textOf(node).includes("\n")) return false;
    const isAllowed =
      PURE_EXPRESSION.test(node.type) || (callers.length > 0 && PURE_IN_FUNCTION.test(node.type));
    return isAllowed && hasPureChildren(node, callers);
  }

  function hasPureChildren(node: Node, callers: readonly Node[]): boolean {
    let result = !("async" in node && node.async);
    forEachChild(node, (child) => (result &&= isPure(child, callers)));
    return result;
  }

  function isPureCall(call: Extract<Node, { type: "CallExpression" }>, callers: readonly Node[]): boolean {
    const { callee } = call;
    const hasPureArguments = (): boolean => call.arguments.every((each) => isPure(each, callers));
    if (PURE_GLOBAL.test(textOf(callee))) return hasPureArguments();
    if (callee.type === "Identifier") {
      const own = functionNamed(tree, callee.name);
      return (
        own !== null &&
        !callers.includes(own) &&
        hasPureChildren(own, [...callers, own]) &&
        hasPureArguments()
      );
    }
    // A called function is not copied, so the receivers of its method calls cannot be checked.
    if (callee.type !== "MemberExpression" || callee.computed || callers.length > 0) return false;
    insert(callee.object.start, ` ${runtime}.builtIn(`);
    insert(callee.object.end, ")");
    if (!isPure(callee.object, callers)) return false;
    if (READING_METHOD.test(textOf(callee.property))) return hasPureArguments();
    return (
      SEARCHING_METHOD.test(textOf(callee.property)) &&
      call.arguments.every(
        (each) => each.type === "ArrowFunctionExpression" && hasPureChildren(each, callers),
      )
    );
  }

  return isPure(expression, [])
    ? applyEdits(textOf(expression), edits).code.replaceAll(/[\r\n]/g, " ")
    : null;
}

/** The function that a name refers to, if the file declares the name once and never assigns it. */
function functionNamed(tree: SourceTree, name: string): Node | null {
  const [writer, ...others] = tree.writersOf(name);
  if (writer === undefined || others.length > 0) return null;
  if (writer.type === "FunctionDeclaration") return writer.id?.name === name ? writer : null;
  return writer.type === "VariableDeclarator" && writer.init?.type.includes("Function") ? writer.init : null;
}
