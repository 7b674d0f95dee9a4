/**
 * Resolves modules for one start of a program, using its settings and its simulated disk. Results from
 * earlier starts are reused.
 */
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

export class Resolver {
  readonly files: ModuleFiles;
  conditions: readonly string[] = [];
  substitutes: Substitutes | undefined;
  /** Returns the aliases to try for a specifier, as configured for a test runner. */
  aliasesOf: ((specifier: string, from: string) => readonly string[]) | undefined;

  constructor(files: ModuleFiles) {
    this.files = files;
  }

  /** @param changes overrides for the default search settings */
  find(specifier: string, from: string, way: Way, changes?: Partial<Search>): string | null {
    const { substitutes, aliasesOf } = this;
    const other =
      (substitutes && this.findSubstitute(substitutes, specifier, way)) ??
      firstOf(aliasesOf?.(specifier, from) ?? [], (alias) => this.findOriginal(alias, from, way));
    // A replacement module that imports the name it replaces gets the original, so that it can wrap it.
    return other === null || other === from ? this.findOriginal(specifier, from, way, changes) : other;
  }

  private findOriginal(given: string, importer: string, way: Way, changes?: Partial<Search>): string | null {
    const { files } = this;
    // Either path may have been taken from a stack trace, which shows paths in a host-independent form.
    const [specifier, from] = [fromPortable(given), fromPortable(importer)];
    if (changes === undefined && this.conditions.length === 0) {
      const found = findInProject(specifier, from, way);
      if (found !== null && (isBuiltin(found) || !files.isChanged(found))) return found;
    }
    const conditions = [...CONDITIONS[way], ...this.conditions];
    return findModule(specifier, { ...usualSearch(from, way), files, conditions, ...changes });
  }

  private findSubstitute({ from, packages }: Substitutes, specifier: string, way: Way): string | null {
    const name = Object.hasOwn(packages, specifier)
      ? specifier
      : Object.keys(packages).find((each) => specifier.startsWith(`${each}/`));
    if (name === undefined) return null;
    const other = `${packages[name]}${specifier.slice(name.length)}`;
    const found = this.findOriginal(other, from, way);
    if (found !== null) return found;
    throw codedError(
      "MODULE_NOT_FOUND",
      `Cannot find module '${other}', which replaces '${specifier}' in ${from}`,
    );
  }
}
