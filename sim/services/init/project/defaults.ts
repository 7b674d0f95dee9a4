/** Detects whether the source code has a default for an environment variable. */
import { readFileSync } from "node:fs";
import { type Node, oxc, walk } from "../../../engine/files/syntax.ts";
import { isFile } from "../draft.ts";
import { hostPath } from "../../nodejs/host/paths.ts";

/**
 * Whether a node is a usable default. An empty string is not, and neither is another variable, which may be
 * unset too.
 */
const isValue = (node: Node): boolean =>
  node.type === "Literal" ? node.value !== "" && node.value !== null : node.type === "BinaryExpression";

/**
 * Whether the source file in the stack frame `frame` gives the variable a default, as in `env.NAME ?? 10`.
 */
export function hasDefault(name: string, frame: string): boolean {
  const [, shown = ""] = /((?:\b\w:)?\/[^()]*):\d+:\d+\)?$/.exec(frame.replace("file://", "")) ?? [];
  const file = hostPath(shown);
  if (!isFile(file)) return false;
  const text = readFileSync(file, "utf8");
  const mention = new RegExp(`\\b${name}\\b`);
  let isFound = false;
  walk(oxc().parseSync(file, text, { sourceType: "unambiguous" }).program, (node) => {
    if (node.type === "AssignmentPattern" || (node.type === "LogicalExpression" && node.operator !== "&&"))
      isFound ||= isValue(node.right) && mention.test(text.slice(node.left.start, node.left.end));
  });
  return isFound;
}
