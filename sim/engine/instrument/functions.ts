import type { FunctionExtent } from "../contract/source-trace.ts";
import type { Node } from "../files/syntax.ts";
import { countWhile } from "../kernel/collections.ts";
import { functionName } from "./counters.ts";
import type { SourceTree } from "./source-tree.ts";

/**
 * The functions of a file, as a reader would list them. A callback is a part of the named function around it.
 * But where that function defines named functions too, as a policy's `create` does, a callback of several
 * lines stands for itself.
 */
export function functionsOf(tree: SourceTree): FunctionExtent[] {
  const breaks = [...tree.text.matchAll(/\n/g)].map(({ index }) => index);
  const lineOf = (offset: number): number => countWhile(breaks, (at) => at < offset) + 1;
  const nameOf = (node: Node): string => functionName(node, tree.parentOf(node));
  const isNamed = (node: Node): boolean => isNamedFunction(node, tree);
  const all = tree.nodes.filter(({ type }) => type.includes("Function"));
  const outerOf = (node: Node): Node | undefined => functionAround(node, tree);
  const isLong = ({ start, end }: Node): boolean => lineOf(start) < lineOf(end);
  const factories = new Set(all.filter((node) => isNamed(node) && isLong(node)).map(outerOf)).add(undefined);
  return all
    .filter((node) => isNamed(node) || (isLong(node) && factories.has(outerOf(node))))
    .map((node) => [lineOf(node.start), lineOf(node.end), isNamed(node) ? nameOf(node) : "a callback"]);
}

export const isNamedFunction = (node: Node, tree: SourceTree): boolean =>
  node.type.includes("Function") && !/^(?:\.|anonymous$)/.test(functionName(node, tree.parentOf(node)));

export function functionAround(node: Node, tree: SourceTree): Node | undefined {
  const parent = tree.parentOf(node);
  return parent === undefined || parent.type.includes("Function") ? parent : functionAround(parent, tree);
}
