import { shown } from "../../engine/plan/load/load-problem.ts";
import type { SeedRange } from "../../engine/registry/job.ts";

/**
 * Converts a test's `seeds` option, a count from seed 1 or a range, to a range. @throws RangeError if it is
 * neither
 */
export function seedsOf(seeds: number | SeedRange): SeedRange {
  const range = typeof seeds === "number" ? { first: 1, last: seeds } : seeds;
  const { first, last } = (range ?? {}) as Partial<SeedRange>;
  const isRange = [first, last].every((seed) => Number.isSafeInteger(seed) && Number(seed) >= 0);
  if (isRange && Number(first) <= Number(last)) return range;
  const got = first === undefined || last === undefined ? shown(seeds) : `${first}..${last}`;
  throw new RangeError(`seeds: expected a count, or a range { first, last }, got ${got}`);
}

export const SEEDS_USUAL = 20;
