/** Parses the simple rules of a Makefile. Only variables with a literal value are expanded. */
import { textAt } from "../draft.ts";
import { join } from "../../nodejs/host/paths.ts";

interface Rule {
  readonly prerequisites: readonly string[];
  /** The recipe's lines, each of which runs in its own shell. */
  readonly recipe: readonly string[];
}

const RULE = /^([\w.-]+) *:(?![:=])([^\n=#]*)(?:#.*)?((?:\n\t.*)*)$/gm;
const VARIABLE = /^(?:export +)?(\w+) *[:?]?= *([^$#\n]*)$/gm;

/** Returns the rules by target name, or an empty map if the folder has no Makefile. */
export function readMakefile(folder: string): Map<string, Rule> {
  const text = (textAt(join(folder, "Makefile")) ?? "").replaceAll("\r", "").replaceAll("\\\n", " ");
  const values = new Map([...text.matchAll(VARIABLE)].map(([, name, value]) => [name, value]));
  values.set("MAKE", "make");
  const forShell = (line: string): string =>
    line
      .replace(/^\t[@+-]*/, "")
      .replaceAll(/\$\$|\$[({](\w+)[)}]/g, (_, name?: string) =>
        name === undefined ? "$" : (values.get(name) ?? `\${${name}}`),
      );
  return new Map(
    [...text.matchAll(RULE)].map(([, target = "", prerequisites = "", recipe = ""]) => [
      target,
      {
        prerequisites: prerequisites.split(/\s+/).filter(Boolean),
        recipe: recipe.split("\n").slice(1).map(forShell),
      },
    ]),
  );
}
