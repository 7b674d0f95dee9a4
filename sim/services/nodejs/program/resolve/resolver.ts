/** Resolves modules for one start of a program, using its settings and its simulated disk. Results from earlier starts are reused. */
import { isBuiltin } from "node:module";
import { codedError } from "../../coded-error.ts";
import { fromPortable } from "../../host/paths.ts";
import type { ModuleFiles } from "./module-files.ts";
import { CONDITIONS, findModule, firstOf, type Search, usualSearch, type Way } from "./resolve.ts";

/** Maps package names to replacement packages or paths, which are resolved from the file `from`. */
export interface Substitutes {
  readonly from: string;
  readonly packages: Readonly<Record<string, string>>;
}

export interface Resolver {
  readonly files: ModuleFiles;
  conditions: readonly string[];
  substitutes: Substitutes | undefined;
  /** Returns the aliases to try for a specifier, as configured for a test runner. */
  aliasesOf?: ((specifier: string, from: string) => readonly string[]) | undefined;
  /** @param changes overrides for the default search settings */
  find(specifier: string, from: string, way: Way, changes?: Partial<Search>): string | null;
}

/** Memoized resolutions, keyed by importing file and then by specifier. */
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
    // Either path may have been taken from a stack trace, which shows paths in a host-independent form.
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
      // A replacement module that imports the name it replaces gets the original, so that it can wrap it.
      return other === null || other === from ? find(specifier, from, way, changes) : other;
    },
  };
  return own;
}
