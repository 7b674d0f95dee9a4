import { isInvariantFile } from "../engine/contract/invariant-file.ts";
import { invariantsOf, systemOf } from "../engine/registry/registry.ts";
import type { Replayable } from "./load-replayable.ts";
import { unknownName, UsageError } from "./usage-error.ts";
import { invariantPath } from "./user-subjects.ts";

/**
 * The invariant that was asked for, as violations name it: a file by its path from the current folder.
 *
 * @throws UsageError when no invariant has the name that was given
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

/** @throws UsageError unless they are files: the invariants that have names are checked without being asked for */
export function requireInvariantFiles(invariants: readonly string[], cwd: string): string[] {
  const other = invariants.find((invariant) => !isInvariantFile(invariant));
  if (other === undefined) return invariants.map((invariant) => invariantPath(invariant, cwd));
  throw new UsageError(`--invariant: expected the path of a file, such as ./my-invariant.ts, got "${other}"`);
}
