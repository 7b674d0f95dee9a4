/**
 * The strategy `guided` also runs variations of earlier plans. A variation's seed encodes the seed of the
 * original plan, and one number for each successive variation. So the seed alone is enough to draw any plan
 * again.
 */
export interface SeedParts {
  readonly first: number;
  /** The number of each variation, from 1 to 127, in the order in which they are applied. */
  readonly variations: readonly number[];
}

/** Seeds below this value are original plans, not variations. Random seed ranges stay below it. */
export const FIRST_COUNT = 1_073_741_824;
const NUMBER_COUNT = 128;
const VARIATIONS_MAX = 3;

export function partsOf(seed: number): SeedParts {
  const variations: number[] = [];
  let rest = Math.floor(seed / FIRST_COUNT);
  while (rest > 0 && variations.length < VARIATIONS_MAX) {
    variations.push(rest % NUMBER_COUNT);
    rest = Math.floor(rest / NUMBER_COUNT);
  }
  return { first: seed % FIRST_COUNT, variations };
}

/**
 * Returns a seed that encodes the given seed plus one more variation of its plan. If the seed already encodes
 * the maximum number of variations, the new one replaces the last.
 * @param share a number in [0, 1) that selects the variation
 */
export function variedSeed(seed: number, share: number): number {
  const { first, variations } = partsOf(seed);
  const number = 1 + Math.floor(share * (NUMBER_COUNT - 1));
  const all = [...variations.slice(0, VARIATIONS_MAX - 1), number];
  return all.reduceRight((rest, each) => rest * NUMBER_COUNT + each, 0) * FIRST_COUNT + first;
}
