import { z } from "zod";

/**
 * The name of the system's release that is built into the harness. Every other name refers to a release that
 * the user supplied.
 */
export const PRESENT = "present";

export const releaseName = z
  .string()
  .regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/, "a name of letters, digits, '.', '_' or '-'");

/**
 * Returns the `release` field for a plan's restart fault, which says which build the machine restarts with.
 * Returns no field if the scenario names no release.
 */
export function releaseOf(
  { release }: { readonly release?: string | undefined },
  releases: readonly string[] | undefined,
): { release?: string } {
  return release === undefined || releases === undefined || releases.length === 0 ? {} : { release };
}
