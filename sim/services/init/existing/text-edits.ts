/** Adds object properties, imports and constants to the text of a machine file, preserving its formatting. */
import type { Edit } from "../../../engine/instrument/edits.ts";
import type { Node } from "../../../engine/files/syntax.ts";
import type { ObjectNode, Source } from "./source.ts";

const PACKAGE = "cache-sim/node";
const WIDTH = 110;

/**
 * Appends properties to an object literal. A single-line object is split over several lines if they do not
 * fit.
 */
export function insertions(own: Source, object: ObjectNode, codes: readonly string[]): Edit[] {
  const { properties, start, end } = object;
  const [first, last] = [properties[0], properties.at(-1)];
  const tail = own.text.slice(0, end - 1).trimEnd().length;
  const after = own.comments.reduce(
    (text, comment) => text.replace(own.codeOf(comment), ""),
    own.text.slice(last?.end ?? tail, tail),
  );
  const comma: Edit[] = last === undefined || after.includes(",") ? [] : [[last.end, last.end, ","]];
  const isOneLine = !own.codeOf(object).includes("\n");
  const line = ` ${codes.join(", ")} `;
  const column = end - own.text.lastIndexOf("\n", start);
  if (isOneLine && !line.includes("\n") && column + line.length <= WIDTH)
    return [...comma, [tail, end - 1, line]];
  const outer = own.indentAt(start);
  const isBroken = first !== undefined && own.text.slice(start, first.start).includes("\n");
  const indent = `\n${isBroken ? own.indentAt(first.start) : `${outer}  `}`;
  const breaks = (isOneLine ? properties : []).map(({ start: at }): Edit => [
    own.text.slice(0, at).trimEnd().length,
    at,
    indent,
  ]);
  const added = codes.map((code) => `\n${code},`.replaceAll("\n", indent)).join("");
  return [...breaks, ...comma, [tail, end - 1, `${added}\n${outer}`]];
}

/**
 * Returns edits that add the imports and constants which the new code needs, and drop imports that are no
 * longer used.
 */
export function declarationsFor(edited: Source, before: Source, next: Source): Edit[] {
  const [used, usedBefore] = [edited.usedNames(), before.usedNames()];
  const isPackage = (node: Node | undefined): boolean =>
    node?.type === "ImportDeclaration" && node.source.value === PACKAGE;
  const [names, statements] = [new Set<string>(), new Set<Node>()];
  for (const name of used) {
    const declaration =
      edited.declarations.has(name) || usedBefore.has(name) ? undefined : next.declarations.get(name);
    if (declaration === undefined) continue;
    if (isPackage(declaration)) names.add(name);
    else statements.add(declaration);
    for (const other of next.usedNames([declaration])) used.add(other);
  }
  const imports = edited.statements.filter((each) => each.type === "ImportDeclaration");
  const { specifiers = [] } =
    imports.find(
      (each) =>
        isPackage(each) && each.importKind !== "type" && each.specifiers[0]?.type === "ImportSpecifier",
    ) ?? {};
  const kept = specifiers
    .filter(({ local }) => used.has(local.name) || !usedBefore.has(local.name))
    .map((each) => edited.codeOf(each));
  const list = [...kept, ...names].toSorted().join(", ");
  const [first, last] = [specifiers[0], specifiers.at(-1)];
  const lines = [...statements]
    .toSorted((a, b) => a.start - b.start)
    .map(
      (each) =>
        `${each.type === "ImportDeclaration" ? "" : "\n"}${next.codeOf({ start: next.commentsAbove(each).find(() => each.type !== "ImportDeclaration")?.start ?? each.start, end: each.end })}`,
    );
  if (first === undefined && names.size > 0) lines.unshift(`import { ${list} } from "${PACKAGE}";`);
  const at = imports.at(-1)?.end ?? 0;
  const isChanged = names.size > 0 || kept.length < specifiers.length;
  return [
    ...(first && last && isChanged ? [[first.start, last.end, list] as const] : []),
    [at, at, lines.map((line) => `\n${line}`).join("")],
  ];
}

export function withEdits(text: string, edits: readonly Edit[]): string {
  let [result, done] = ["", 0];
  for (const [start, end, code] of edits.toSorted((a, b) => a[0] - b[0])) {
    result += text.slice(done, Math.max(done, start)) + code;
    done = Math.max(done, end);
  }
  return result + text.slice(done);
}
