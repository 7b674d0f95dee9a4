/** Resolution for one start of a program: its settings and its disk, on top of what earlier starts have found. */
import { isBuiltin } from "node:module";
import { codedError } from "../../coded-error.ts";
import { fromPortable } from "../../host/paths.ts";
import type { ModuleFiles } from "./module-files.ts";
import { CONDITIONS, findModule, firstOf, type Search, usualSearch, type Way } from "./resolve.ts";

/** What takes the place of a package: another package or a path, as the file `from` would import it. */
export interface Substitutes {
  readonly from: string;
  readonly packages: Readonly<Record<string, string>>;
}

export interface Resolver {
  readonly files: ModuleFiles;
  /** Those of `--conditions`. */
  conditions: readonly string[];
  substitutes: Substitutes | undefined;
  /** The specifiers to try in place of one, as the configuration of a test runner gives them. */
  aliasesOf?: ((specifier: string, from: string) => readonly string[]) | undefined;
  /** @param changes how this search differs from the usual one */
  find(specifier: string, from: string, way: Way, changes?: Partial<Search>): string | null;
}

/** By the file that asks, and the specifier. */
const known: Readonly<Record<Way, Map<string, Map<string, string>>>> = {
  require: new Map(),
  import: new Map(),
};

function findInProject(specifier: string, from: string, way: Way): string | null {
  const ofFile = known[way].get(from);
  const before = ofFile?.get(specifier);
  if (before !== undefined) return before;
  const found = findModule(specifier, usualSearch(from, way));
  if (found !== null) known[way].set(from, (ofFile ?? new Map<string, string>()).set(specifier, found));
  return found;
}

export function createResolver(files: ModuleFiles): Resolver {
  function find(asked: string, asker: string, way: Way, changes?: Partial<Search>): string | null {
    // Either may come from a stack trace.
    const [specifier, from] = [fromPortable(asked), fromPortable(asker)];
    if (changes === undefined && own.conditions.length === 0) {
      const found = findInProject(specifier, from, way);
      if (found !== null && (isBuiltin(found) || !files.isChanged(found))) return found;
    }
    const conditions = [...CONDITIONS[way], ...own.conditions];
    return findModule(specifier, { ...usualSearch(from, way), files, conditions, ...changes });
  }

  function findSubstitute({ from, packages }: Substitutes, specifier: string, way: Way): string | null {
    const name = Object.hasOwn(packages, specifier)
      ? specifier
      : Object.keys(packages).find((each) => specifier.startsWith(`${each}/`));
    if (name === undefined) return null;
    const other = `${packages[name]}${specifier.slice(name.length)}`;
    const found = find(other, from, way);
    if (found !== null) return found;
    throw codedError(
      "MODULE_NOT_FOUND",
      `Cannot find module '${other}', which replaces '${specifier}' in ${from}`,
    );
  }

  const own: Resolver = {
    files,
    conditions: [],
    substitutes: undefined,
    find(specifier, from, way, changes) {
      const { substitutes, aliasesOf } = own;
      const other =
        (substitutes && findSubstitute(substitutes, specifier, way)) ??
        (aliasesOf ? firstOf(aliasesOf(specifier, from), (alias) => find(alias, from, way)) : null);
      // A substitute may wrap the original.
      return other === null || other === from ? find(specifier, from, way, changes) : other;
    },
  };
  return own;
}
