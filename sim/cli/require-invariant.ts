import { isInvariantFile } from "../engine/contract/invariant-file.ts";
import { invariantsOf, systemOf } from "../engine/registry/registry.ts";
import type { Replayable } from "./load-replayable.ts";
import { unknownName, UsageError } from "./usage-error.ts";
import { invariantPath } from "./user-subjects.ts";

/**
 * Resolves `--invariant` to the name that violations use. For a file, that is its path relative to the
 * current folder.
 *
 * @throws UsageError if there is no such invariant
 */
export function requireInvariant(
  invariant: string | undefined,
  cwd: string,
  { plan, registry }: Replayable,
): string | undefined {
  const names = invariantsOf(registry, systemOf(registry, plan)).map(({ name }) => name);
  if (invariant === undefined || names.includes(invariant)) return invariant;
  if (isInvariantFile(invariant)) return invariantPath(invariant, cwd);
  throw unknownName("--invariant", "invariants", invariant, names);
}

/**
 * Resolves the paths of invariant files. @throws UsageError for a plain name, since those are checked by
 * default
 */
export function requireInvariantFiles(invariants: readonly string[], cwd: string): string[] {
  const other = invariants.find((invariant) => !isInvariantFile(invariant));
  if (other === undefined) return invariants.map((invariant) => invariantPath(invariant, cwd));
  throw new UsageError(`--invariant: expected the path of a file, such as ./my-invariant.ts, got "${other}"`);
}
