// Tree-shakes declaration files. Half of those that the cache's entry points import describe only internals.
import { posix } from "node:path";
import { parseSync } from "rolldown/utils";

const ALL = "*";

/**
 * Returns the text of each file that the entries need, by path, without the statements that they do not need.
 * @param {(file: string) => string} read
 */
export function usedDeclarations(entries, read) {
  const files = new Map();

  function use(file, name) {
    if (!files.has(file)) {
      const text = read(file);
      files.set(file, { text, body: parseSync(file, text).program.body, names: new Set(), kept: new Set() });
    }
    const { body, names, kept } = files.get(file);
    if (names.has(name)) return;
    names.add(name);
    const useFrom = ({ value }, wanted) => {
      if (value.startsWith("."))
        use(`./${posix.join(posix.dirname(file), value.replace(/js$/, "d.ts"))}`, wanted);
    };
    for (const statement of body) {
      const { source, specifiers = [], declaration = null } = statement;
      for (const specifier of specifiers) {
        const { local, exported = local, imported } = specifier;
        if (name !== ALL && name !== exported.name) continue;
        kept.add(statement).add(specifier);
        if (source === null) use(file, local.name);
        else useFrom(source, statement.type === "ImportDeclaration" ? (imported?.name ?? ALL) : local.name);
      }
      if (specifiers.length > 0 || kept.has(statement)) continue;
      const declared = (declaration ?? statement).declarations ?? [declaration ?? statement];
      if (name !== ALL && !source && !declared.some(({ id }) => id?.name === name)) continue;
      kept.add(statement);
      // Any identifier may name a declaration of this file, so this keeps too much rather than too little.
      for (const node of nodesIn(statement)) {
        if (node.type === "Identifier") use(file, node.name);
        else if (node.source) useFrom(node.source, node.qualifier?.name ?? ALL);
      }
    }
  }

  for (const entry of entries) use(entry, ALL);
  return new Map([...files].map(([file, parsed]) => [file, keptText(parsed)]));
}

function nodesIn(node) {
  return typeof node === "object" && node !== null ? [node, ...Object.values(node).flatMap(nodesIn)] : [];
}

/** Each statement keeps the comments above it. */
function keptText({ text, body, kept }) {
  const statements = body.map((statement, index) => {
    const { specifiers = [], end } = statement;
    const start = body[index - 1]?.end ?? 0;
    if (!kept.has(statement)) return "";
    if (specifiers.every((each) => kept.has(each))) return text.slice(start, end);
    const list = specifiers.filter((each) => kept.has(each)).map((each) => text.slice(each.start, each.end));
    return text.slice(start, specifiers[0].start) + list.join(", ") + text.slice(specifiers.at(-1).end, end);
  });
  return `${statements.join("").trim()}\nexport {};\n`;
}
