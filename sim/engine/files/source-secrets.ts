/** Finds and redacts secrets that are hard-coded in the user's source files. */
import { readFileSync } from "node:fs";
import type { CodeExcerpt, RecordedCalls, SourceLine } from "../contract/call.ts";
import { shortened } from "../text/shortened.ts";
import { forEachChild, type Node, parse, tryParse } from "./syntax.ts";
import { mapLeaves, Secrets } from "../text/secrets.ts";
import { isSecretName } from "../text/secret-names.ts";

type Hide = NonNullable<RecordedCalls["hideSecrets"]>;

/** Long lines are truncated, because minified code is a single huge line. */
const LINE_LENGTH_MAX = 240;
const LINES_AROUND = 4;

/** Returns the redacted source lines around `line`, or undefined if the file cannot be read. */
export function excerptAt(
  { file, line }: Pick<SourceLine, "file" | "line">,
  hide: Hide,
): CodeExcerpt | undefined {
  const all = linesWithoutSecrets(file, hide);
  const firstLine = Math.max(1, line - LINES_AROUND);
  return line > all.length ? undefined : { firstLine, lines: all.slice(firstLine - 1, line + LINES_AROUND) };
}

/** Returns the file's lines with secrets redacted. As a side effect, `hide` learns these secrets. */
export function linesWithoutSecrets(file: string, hide: Hide): string[] {
  try {
    return hideInSource(file, readFileSync(file, "utf8"), hide)
      .trimEnd()
      .split(/\r?\n/)
      .map((line) => shortened(line, LINE_LENGTH_MAX));
  } catch {
    // The file existed only on a simulated disk, or cannot be parsed and therefore cannot be redacted.
    return [];
  }
}

/** Replaces each literal or comment that has a secret by asterisks, so that all positions stay the same. */
export function maskedSource(file: string, text: string): string {
  const secrets = new Secrets();
  return hideInSource(file, text, (data) =>
    mapLeaves(data, (leaf) => {
      const isSecret = typeof data !== "string" || secrets.hide(leaf) !== leaf;
      return isSecret && !secrets.areShown ? leaf.replaceAll(/\S/g, "*") : leaf;
    }),
  );
}

/** Redacts secrets in string literals and comments, and preserves line numbers. */
export function hideInSource(file: string, text: string, hide: Hide): string {
  const { program, comments } = tryParse(file, text) ?? parse(file, text, { sourceType: "unambiguous" });
  const spans = comments.map(({ start, end }) => ({ start, end, isSecret: false }));
  function visit(node: Node, isSecret: boolean): void {
    if (node.type === "Literal" && typeof node.value === "string") {
      spans.push({ start: node.start + 1, end: node.end - 1, isSecret });
    } else if (node.type === "TemplateElement") {
      // A template element's span includes its delimiters in TypeScript, but not in JavaScript.
      const isBare =
        text.slice(node.start, node.end).replaceAll("\r", "") === node.value.raw.replaceAll("\r", "");
      const [before, after] = isBare ? [0, 0] : [1, node.tail ? 1 : 2];
      spans.push({ start: node.start + before, end: node.end - after, isSecret });
    }
    // Skip names such as `TokenError`, whose argument is a message and not a secret.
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

/**
 * The child nodes that name a value, such as the names in `password = "x"`, `env.TOKEN ?? "x"` or
 * `set("cookie", "x")`.
 */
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
