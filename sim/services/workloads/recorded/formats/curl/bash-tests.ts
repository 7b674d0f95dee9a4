/** Evaluates bash conditions, as far as their operands are known. */
import type { TestExpression } from "unbash";
import { computed, isUndetermined, patternOf, type Scope, textOf } from "./bash-words.ts";

/** Whether a command succeeds. Undefined if only a real run would show it. */
export type Status = boolean | undefined;

export const not = (status: Status): Status => (status === undefined ? undefined : !status);

export const joined = (isAnd: boolean, all: readonly Status[]): Status =>
  all.includes(!isAnd) ? !isAnd : all.includes(undefined) ? undefined : isAnd;

const COMPARISONS: Readonly<Record<string, string>> = {
  "-eq": "==",
  "-ne": "!=",
  "-lt": "<",
  "-le": "<=",
  "-gt": ">",
  "-ge": ">=",
};

/** Decides a single test that depends on a file or on an unknown value, such as `-f .env`. */
type Guess = (words: readonly string[]) => Status;

/** Evaluates `test` and `[`. A program's output is assumed to be non-empty. */
export function testOf(words: readonly string[], guess?: Guess): Status {
  const [first = "", second = "", third = ""] = words;
  for (const joint of words.length > 3 ? ["-o", "-a"] : []) {
    const at = words.indexOf(joint, 1);
    if (at > 0)
      return joined(joint === "-a", [testOf(words.slice(0, at), guess), testOf(words.slice(at + 1), guess)]);
  }
  if (words.length < 2) return first !== "";
  if (first === "!") return not(testOf(words.slice(1), guess));
  if (words.length === 2)
    return /^-[zn]$/.test(first) ? (second === "") === (first === "-z") : guess?.(words);
  if (/^-[ao]$/.test(second)) return joined(second === "-a", [first !== "", third !== ""]);
  if (words.length > 3 || words.some(isUndetermined)) return guess?.(words);
  if (/^[!=]?=$/.test(second)) return (first === third) === (second !== "!=");
  const result = computed(COMPARISONS[second] ?? "", Number(first), Number(third));
  return result === undefined ? guess?.(words) : result === 1;
}

/** Evaluates a `[[ ... ]]` expression. */
export function conditionOf(node: TestExpression, scope: Scope, guess?: Guess): Status {
  switch (node.type) {
    case "TestUnary":
      return testOf([node.operator, textOf(node.operand, scope)], guess);
    case "TestBinary": {
      const left = textOf(node.left, scope);
      if (!/^[!=]?=$/.test(node.operator))
        return testOf([left, node.operator, textOf(node.right, scope)], guess);
      const status =
        matches(left, patternOf(node.right, scope)) ?? guess?.([left, "=", textOf(node.right, scope)]);
      return node.operator === "!=" ? not(status) : status;
    }
    case "TestGroup":
      return conditionOf(node.expression, scope, guess);
    case "TestNot":
      return node.negations.reduce(not, conditionOf(node.operand, scope, guess));
    case "TestLogical":
      return joined(
        node.operator === "&&",
        node.operands.map((each) => conditionOf(each, scope, guess)),
      );
  }
}

export const matches = (text: string, pattern: string): Status =>
  pattern === "[^]*" || (isUndetermined(text + pattern) ? undefined : new RegExp(`^${pattern}$`).test(text));
