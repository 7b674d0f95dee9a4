/** Finds the secrets that are written in the user's code. */
import { readFileSync } from "node:fs";
import type { CodeExcerpt, RecordedCalls, SourceLine } from "../../engine/contract/call.ts";
import { shortened } from "../../engine/text/shortened.ts";
import { forEachChild, type Node, parse } from "../nodejs/program/transform/syntax.ts";
import { isSecretName } from "../../engine/text/secret-names.ts";

type Hide = NonNullable<RecordedCalls["hideSecrets"]>;

/** Minified code has one line. */
const LINE_LENGTH_MAX = 240;
const LINES_AROUND = 4;

/** Undefined if the file cannot be read. */
export function excerptAt(
  { file, line }: Pick<SourceLine, "file" | "line">,
  hide: Hide,
): CodeExcerpt | undefined {
  const all = linesWithoutSecrets(file, hide);
  const firstLine = Math.max(1, line - LINES_AROUND);
  return line > all.length ? undefined : { firstLine, lines: all.slice(firstLine - 1, line + LINES_AROUND) };
}

/** Afterwards `hide` knows the secrets of this file. */
export function linesWithoutSecrets(file: string, hide: Hide): string[] {
  try {
    return hideInSource(file, readFileSync(file, "utf8"), hide)
      .trimEnd()
      .split(/\r?\n/)
      .map((line) => shortened(line, LINE_LENGTH_MAX));
  } catch {
    // The file was only on a simulated disk, or is in a language whose secrets we could not find.
    return [];
  }
}

/** Changes only literals and comments, and moves no line. */
export function hideInSource(file: string, text: string, hide: Hide): string {
  const { program, comments } = parse(file, text, { sourceType: "unambiguous" });
  const spans = comments.map(({ start, end }) => ({ start, end, isSecret: false }));
  function visit(node: Node, isSecret: boolean): void {
    if (node.type === "Literal" && typeof node.value === "string") {
      spans.push({ start: node.start + 1, end: node.end - 1, isSecret });
    } else if (node.type === "TemplateElement") {
      // Only in TypeScript does its span include the delimiters.
      const isBare =
        text.slice(node.start, node.end).replaceAll("\r", "") === node.value.raw.replaceAll("\r", "");
      const [before, after] = isBare ? [0, 0] : [1, node.tail ? 1 : 2];
      spans.push({ start: node.start + before, end: node.end - after, isSecret });
    }
    // The argument of `TokenError` is a message.
    const label = labelsOf(node).find(
      (each) => isSecretName(nameOf(each)) && !/Error$|Exception$/.test(nameOf(each)),
    );
    const isInside = label !== undefined || (isSecret && !/Function|^Await|^Class/.test(node.type));
    forEachChild(node, (child, field) =>
      visit(child, isInside && child !== label && field !== "key" && field !== "property"),
    );
  }
  visit(program, false);
  let [shown, done] = ["", 0];
  for (const { start, end, isSecret } of spans.sort((a, b) => a.start - b.start)) {
    if (start < done || start === end) continue;
    const written = text.slice(start, end);
    const hidden =
      isSecret && !/^(?:Bearer|Basic) $/.test(written) ? hide({ secret: written }).secret : hide(written);
    shown +=
      text.slice(done, start) +
      hidden +
      "\n".repeat(Math.max(0, written.split("\n").length - hidden.split("\n").length));
    done = end;
  }
  return shown + text.slice(done);
}

/** The children that say what the others are: `password` in `password = "x"`, `env.TOKEN ?? "x"` or `set("cookie", "x")`. */
function labelsOf(node: Node): readonly Node[] {
  if (node.type === "VariableDeclarator" || node.type === "TSEnumMember") return [node.id];
  if (node.type === "Property" || node.type === "PropertyDefinition") return [node.key];
  if (node.type === "CallExpression")
    return [node.callee, ...node.arguments.slice(0, 1).filter(({ type }) => type === "Literal")];
  return /^(?:Assignment|Logical|Binary)/.test(node.type) && "left" in node ? [node.left] : [];
}

function nameOf(node: Node): string {
  if (node.type === "MemberExpression") return nameOf(node.property);
  if (node.type === "Identifier" || node.type === "PrivateIdentifier") return node.name;
  return node.type === "Literal" && typeof node.value === "string" && /^[\w-]+$/.test(node.value)
    ? node.value
    : "";
}
