import { z } from "zod";

/**
 * The release of the system that the harness itself contains. Every other name stands for a release that the
 * user gave.
 */
export const PRESENT = "present";

/** What a machine runs from a restart on. */
export const releaseName = z
  .string()
  .regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/, "a name of letters, digits, '.', '_' or '-'");

/** Converts the release of a restart from a scenario to a plan. Returns no field if the scenario names none. */
export function releaseOf(
  { release }: { readonly release?: string | undefined },
  releases: readonly string[] | undefined,
): { release?: string } {
  return release === undefined || releases === undefined || releases.length === 0 ? {} : { release };
}
