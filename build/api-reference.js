// Renders the published types, `dist/types`, as Markdown: a page for each export of `package.json`.
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseSync } from "rolldown/utils";

/** The pages by their file names, with the index as `README.md`. */
export function apiPages(root) {
  const { name, exports } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  const entries = Object.entries(exports)
    .filter(([, { types }]) => types !== undefined)
    .map(([path, { types }]) => ({
      specifier: name + path.slice(1),
      page: `${path === "." ? "cache" : path.slice(2).replaceAll("/", "-")}.md`,
      file: join(root, types),
    }));
  const published = entries.flatMap(({ file }) =>
    exportsOf(file).flatMap((name) => declarationsOf(file, name)),
  );
  const index = entries.map(({ specifier, page }) => `- [\`${specifier}\`](${page})`);
  return new Map([
    ["README.md", `# API reference\n\nOne page for each module of the package:\n\n${index.join("\n")}\n`],
    ...entries.map((entry) => [entry.page, withRealTypes(pageOf(entry, published), root)]),
  ]);
}

/** Replaces each `Opaque<"name">` by the type that the library declares for that name. */
function withRealTypes(page, root) {
  const { text } = moduleOf(join(root, "dist/types/sim/cli/library/system-hooks.d.ts"));
  return page.replaceAll(/Opaque<"(\w+)"[^>]*>/g, (_, name) => text.match(` ${name}: (\\w+);`)[1]);
}

function pageOf({ specifier, file }, published) {
  const names = exportsOf(file);
  const all = names
    .map((name) => ({ name, declarations: withBases(declarationsOf(file, name), names) }))
    .toSorted((left, right) => (left.name < right.name ? -1 : 1));
  const isType = ({ declarations }) => declarations[0].isType;
  const section = (title, exported) =>
    exported.length === 0 ? [] : [`## ${title}`, ...exported.map(entryOf)];
  return `${[
    `# \`${specifier}\``,
    ...section(
      "Functions, classes and constants",
      all.filter((each) => !isType(each)),
    ),
    ...section("Types", all.filter(isType)),
    ...section("Types used above that cannot be imported", unexportedTypes(all, published)),
  ].join("\n\n")}\n`;
}

/**
 * The types that these entries mention directly, but that no module of the package exports. Following their
 * own references as well would pull in most of the package's internals.
 */
function unexportedTypes(entries, published) {
  const shown = entries.flatMap(({ declarations }) => declarations);
  const known = new Set([...published, ...shown].map(({ text }) => text));
  const found = Object.create(null);
  for (const { file, references } of shown) {
    // withRealTypes replaces every use of Opaque.
    for (const name of references.filter((each) => each !== "Opaque")) {
      for (const declaration of localOf(file, name)) {
        if (!declaration.isType || known.has(declaration.text)) continue;
        known.add(declaration.text);
        (found[name] ??= []).push(declaration);
      }
    }
  }
  return Object.keys(found)
    .toSorted()
    .map((name) => ({ name, declarations: found[name] }));
}

/** The unqualified type names that occur in a syntax tree. */
function referencesIn(node) {
  if (typeof node !== "object" || node === null) return [];
  const name = node.type === "TSTypeReference" ? node.typeName.name : undefined;
  return [...(name === undefined ? [] : [name]), ...Object.values(node).flatMap(referencesIn)];
}

/** Adds the interfaces that these extend, unless the module exports them and they have their own entry. */
function withBases(declarations, exported) {
  return declarations.flatMap((declaration) => {
    const bases = declaration.bases.filter((name) => !exported.includes(name));
    return [declaration, ...bases.flatMap((name) => withBases(localOf(declaration.file, name), exported))];
  });
}

function entryOf({ name, declarations }) {
  const code = declarations.map(({ text }) => text).join("\n");
  // Longer than any fence in a comment.
  const fence = code.includes("```") ? "````" : "```";
  return `### \`${name}\`\n\n${fence}typescript\n${code}\n${fence}`;
}

const modules = new Map();

function moduleOf(file) {
  if (!modules.has(file)) {
    const text = readFileSync(file, "utf8");
    const { program, comments, errors } = parseSync(file, text);
    if (errors.length > 0) throw new Error(`${file}: ${errors[0].message}`);
    modules.set(file, { text, comments, body: program.body });
  }
  return modules.get(file);
}

const targetOf = (file, source) => join(dirname(file), source.value.replace(/\.js$/, ".d.ts"));

/** What a statement declares: the declarators of a `const`, or the one declaration. */
function declaredBy(statement) {
  const declaration = statement.declaration ?? statement;
  return (declaration.declarations ?? [declaration]).filter(({ id }) => id?.name !== undefined);
}

function exportsOf(file) {
  const names = moduleOf(file).body.flatMap((statement) => {
    if (statement.type === "ExportAllDeclaration") return exportsOf(targetOf(file, statement.source));
    if (statement.type !== "ExportNamedDeclaration") return [];
    return [
      ...statement.specifiers.map(({ exported }) => exported.name),
      ...declaredBy(statement).map(({ id }) => id.name),
    ];
  });
  return [...new Set(names)];
}

/**
 * Follows an export to its declarations. There are several for overloads, and for a type and a value of one
 * name.
 */
function declarationsOf(file, name) {
  for (const statement of moduleOf(file).body) {
    if (statement.type === "ExportAllDeclaration") {
      const target = targetOf(file, statement.source);
      if (exportsOf(target).includes(name)) return declarationsOf(target, name);
    }
    const local = statement.specifiers?.find(({ exported }) => exported?.name === name)?.local.name;
    if (local === undefined) continue;
    return statement.source === null ? localOf(file, local) : importedFrom(file, statement.source, local);
  }
  const found = localOf(file, name);
  if (found.length === 0) throw new Error(`${file} exports ${name}, but has no declaration of it`);
  return found;
}

function importedFrom(file, source, name) {
  if (source.value.startsWith(".")) return declarationsOf(targetOf(file, source), name);
  return [{ file, bases: [], references: [], isType: false, text: `import { ${name} } from ${source.raw};` }];
}

function localOf(file, name) {
  const { text, comments, body } = moduleOf(file);
  return body.flatMap((statement) => {
    if (statement.type === "ImportDeclaration") {
      const imported = statement.specifiers.find(({ local }) => local.name === name)?.imported?.name;
      return imported === undefined ? [] : importedFrom(file, statement.source, imported);
    }
    const comment = comments.findLast(({ end }) => end <= statement.start);
    const isAttached = comment !== undefined && text.slice(comment.end, statement.start).trim() === "";
    const above = isAttached ? `${text.slice(comment.start, comment.end)}\n` : "";
    return declaredBy(statement)
      .filter(({ id }) => id.name === name)
      .map(({ type, start, end, extends: bases = [] }) => ({
        file,
        bases: bases.map(({ expression }) => expression.name),
        references: referencesIn(statement),
        isType: type === "TSInterfaceDeclaration" || type === "TSTypeAliasDeclaration",
        text:
          above +
          plain(type === "VariableDeclarator" ? `const ${text.slice(start, end)};` : text.slice(start, end)),
      }));
  });
}

/** Without what only the compiler needs: `declare`, and the paths of the package's own files. */
const plain = (code) => code.replace(/^declare /, "").replaceAll(/import\("\.[^"]*"\)\./g, "");
