/**
 * `expect(found?.names).not.toEqual([])` passes when nothing was found. No test may have such an assertion.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { createLocator, type Node, oxc, parse } from "../../sim/engine/files/syntax.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));

interface Assertion {
  readonly actual: Node;
  readonly isNegated: boolean;
  readonly matcher: string;
  readonly expected: Node | undefined;
}

const propertyOf = (node: Node): string =>
  node.type === "MemberExpression" && !node.computed ? node.property.name : "";

/** Reads `expect(actual).not.matcher(expected)`, with any modifiers, and `expect.soft` too. */
function assertionOf(node: Node): Assertion | null {
  if (node.type !== "CallExpression" || !propertyOf(node.callee).startsWith("to")) return null;
  let [call, isNegated]: [Node, boolean] = [node.callee, false];
  for (; call.type === "MemberExpression"; call = call.object) isNegated ||= propertyOf(call) === "not";
  if (call.type !== "CallExpression") return null;
  const name = call.callee.type === "MemberExpression" ? call.callee.object : call.callee;
  const [actual] = call.arguments;
  if (name.type !== "Identifier" || name.name !== "expect" || actual === undefined) return null;
  return { actual: bare(actual), isNegated, matcher: propertyOf(node.callee), expected: node.arguments[0] };
}

function bare(node: Node): Node {
  if (node.type === "AwaitExpression") return bare(node.argument);
  return node.type === "TSAsExpression" || node.type === "TSNonNullExpression" ? bare(node.expression) : node;
}

const isChain = (node: Node | undefined): boolean =>
  node !== undefined && bare(node).type === "ChainExpression";

const isLookup = (node: Node): boolean =>
  node.type === "CallExpression"
    ? ["at", "find", "findLast"].includes(propertyOf(node.callee))
    : node.type === "MemberExpression" && node.computed;

/** The forms that `undefined` passes although it says only that something on the way was missing. */
function isVacuous({ actual, isNegated, matcher, expected }: Assertion, source: string): boolean {
  const textOf = (node: Node): string => source.slice(node.start, node.end);
  const constant = { toBeUndefined: "undefined", toBeFalsy: "undefined", toBeNull: "null" }[matcher];
  const wanted = constant ?? (expected === undefined ? "" : textOf(expected));
  if (actual.type === "LogicalExpression" && isChain(actual.left)) {
    const fallback = textOf(actual.right);
    const isBelow = fallback === "0" && matcher.startsWith("toBeLess");
    const isEmpty = fallback === "[]" && matcher === "toHaveLength" && wanted === "0";
    return isNegated || isBelow || isEmpty || (fallback === wanted && !matcher.endsWith("Than"));
  }
  if (actual.type === "BinaryExpression" && (isChain(actual.left) || isChain(actual.right))) {
    const isUnequal = actual.operator === "!==" && textOf(actual.right) !== "undefined";
    return wanted === String(isUnequal !== isNegated);
  }
  if (isNegated) return wanted !== "undefined" && (isChain(actual) || isLookup(actual) || isChain(expected));
  const isEquality = /^to(Be|Equal|StrictEqual)$/.test(matcher);
  return isChain(actual) && (wanted === "undefined" || (isEquality && isChain(expected)));
}

function vacuousLines(file: string, source: string): string[] {
  const lines: string[] = [];
  const visitor = new (oxc().Visitor)({
    CallExpression(node) {
      const assertion = assertionOf(node);
      if (assertion !== null && isVacuous(assertion, source))
        lines.push(`${file}:${createLocator(source)(node.start)[0]}`);
    },
  });
  visitor.visit(parse(file, source, { preserveParens: false }).program);
  return lines;
}

function sourcesIn(folder: string): string[] {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    if (entry.isDirectory()) return /^(node_modules|dist|\..*)$/.test(entry.name) ? [] : sourcesIn(path);
    return entry.name.endsWith(".ts") ? [path] : [];
  });
}

test.each([
  "expect(found?.names).not.toEqual([])",
  "expect.soft((await found)?.names as string[]).not.toBeNull()",
  "await expect(found?.names()).resolves.not.toBe(1)",
  "expect(found[0]).not.toEqual(first)",
  "expect(found.find(isNew)).not.toBeNull()",
  "expect(first).not.toBe(found?.name)",
  "expect(found?.error).toBeUndefined()",
  "expect(found?.error).toBe(undefined)",
  "expect(found?.error).toBeFalsy()",
  "expect(found?.name).toBe(other?.name)",
  "expect(found?.errors ?? []).toEqual([])",
  "expect(found?.errors ?? []).toHaveLength(0)",
  "expect(found?.error ?? null).toBeNull()",
  "expect(found?.count ?? 0).toBeLessThan(3)",
  'expect(found?.text ?? "").not.toContain("secret")',
  "expect(found?.count === 3).toBe(false)",
  "expect(found?.count !== 3).toBe(true)",
])("%s is reported as a vacuous assertion", (line) => {
  expect(vacuousLines("planted.ts", `\n${line};`)).toEqual(["planted.ts:2"]);
});

test.each([
  "expect(defined(found).names).not.toEqual([])",
  "expect(found?.names).toEqual([])",
  "expect(found?.names).not.toBeUndefined()",
  "expect(found?.count).toBeLessThan(3)",
  "expect(found?.count ?? 0).toBeGreaterThan(0)",
  "expect(found?.count === 3).toBe(true)",
  "expect(found.find(isNew)).toBeUndefined()",
])("%s is not reported as a vacuous assertion", (line) => {
  expect(vacuousLines("planted.ts", line)).toEqual([]);
});

test("no test has a vacuous assertion", () => {
  const tests = ["test", "packages", "examples"]
    .flatMap(sourcesIn)
    .map((file) => ({ file, source: readFileSync(join(root, file), "utf8") }))
    .filter(({ source }) => source.includes("expect("));
  expect(tests.length).toBeGreaterThan(300);
  // Only these can have one, and parsing the others would take seconds.
  const suspects = tests.filter(({ source }) => /\?\.|\.not\b/.test(source));
  expect(
    suspects.flatMap(({ file, source }) => vacuousLines(file, source)),
    "these pass if a value is missing; wrap it in defined(), from test/support/defined.ts",
  ).toEqual([]);
});
