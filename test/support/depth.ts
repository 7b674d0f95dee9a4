/**
 * Whether every test runs with all of its cases. `.ci/release` and `.ci/full` set the variables in this file.
 */
export const isFull = process.env["FULL"] === "1";

/** The first seed of tests that must pass with any seed. */
export const firstSeed = Number(process.env["FIRST_SEED"] ?? 1);

const percent = Number(process.env["SEEDS_PERCENT"] ?? 100);

/**
 * Whether tests also repeat themselves with more seeds. With `SEEDS_PERCENT=0`, a full run has the usual
 * seeds.
 */
export const hasManySeeds = isFull && percent > 0;

/**
 * How many seeds or runs to try. `SEEDS_PERCENT` scales those of a full run, which never has fewer than the
 * usual one.
 */
export function amount(usual: number, full: number): number {
  return isFull ? Math.max(usual, Math.ceil((full * percent) / 100)) : usual;
}

/** Returns all cases in a full run. Otherwise returns one case in `every`. */
export function sampled<Case>(cases: readonly Case[], every: number): readonly Case[] {
  return isFull ? cases : cases.filter((_, index) => index % every === 0);
}
