// Makes every type that a public signature mentions importable, so that users can annotate their own code.
import { createDeclarationReader } from "./declaration-reader.js";

/** In the declarations of an entry point, this line separates its own export list from the derived one. */
export const SUPPORTING_TYPES = "// Types that the exports above mention.\n";

const idOf = ({ file, name }) => `${file} ${name}`;

/**
 * Adds the missing exports to the declaration files of entry points.
 *
 * @param {Map<string, string>} texts all declaration files, by path
 * @param {string[][]} groups of entry points. Each relies only on the exports of its own and earlier groups.
 * @param {(from: string, file: string) => string} specifierOf
 */
export function exportSupportingTypes(texts, groups, specifierOf) {
  const { exportsOf, declarationsOf, mentionedBy } = createDeclarationReader((file) => texts.get(file));
  const listedBy = (entry) => exportsOf(entry).flatMap((name) => declarationsOf(entry, name));
  const append = (file, text) => texts.set(file, texts.get(file) + text);
  const listed = new Set();
  const followed = new Set();

  function completeEntry(entry) {
    const names = new Set(exportsOf(entry));
    const lines = new Map();
    const waiting = listedBy(entry);
    for (const declaration of waiting) {
      for (const type of mentionedBy(declaration)) {
        const [id, { file, name }] = [idOf(type), type];
        if (listed.has(id) || lines.has(id)) continue;
        const alias = unusedName(type, names);
        names.add(alias);
        const source = file === entry ? "" : ` from "${specifierOf(entry, file)}"`;
        lines.set(id, `export type { ${name} as ${alias} }${source};\n`);
        // An earlier entry exports what this type mentions in turn.
        if (followed.has(id)) continue;
        followed.add(id);
        waiting.push(type);
        if (file !== entry && !exportsOf(file).includes(name)) append(file, `export type { ${name} };\n`);
      }
    }
    if (lines.size > 0) append(entry, SUPPORTING_TYPES + [...lines.values()].join(""));
  }

  for (const entries of groups) {
    for (const declaration of entries.flatMap(listedBy)) listed.add(idOf(declaration));
    for (const entry of entries) completeEntry(entry);
  }
}

/** A name that is taken gets the type's folder as a prefix, as in `ContractPlan`. */
function unusedName({ file, name }, names) {
  if (!names.has(name)) return name;
  const folder = file.split("/").at(-2);
  const prefix = folder.replaceAll(/(?:^|-)(\w)/g, (_, letter) => letter.toUpperCase());
  return unusedName({ file, name: prefix + name }, names);
}
