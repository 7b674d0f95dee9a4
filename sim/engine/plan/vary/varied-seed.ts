/**
 * The strategy `guided` also runs variations of earlier plans. The seed of a variation consists of the seed of
 * the plan with which it began, and of a number for each variation of it, one upon the other. So a seed alone
 * is enough to draw any plan again.
 */
export interface SeedParts {
  /** The seed of a plan that is no variation. */
  readonly first: number;
  /** From 1 to 127 each, in the order in which the variations were made. */
  readonly variations: readonly number[];
}

/** Seeds below this stand for plans that are no variations. Random ranges of seeds stay below it. */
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
 * The seed of a variation of the seed's plan. If that one has as many variations as fit, this takes the place
 * of the latest.
 *
 * @param share chooses among the variations, from 0 to below 1
 */
export function variedSeed(seed: number, share: number): number {
  const { first, variations } = partsOf(seed);
  const number = 1 + Math.floor(share * (NUMBER_COUNT - 1));
  const all = [...variations.slice(0, VARIATIONS_MAX - 1), number];
  return all.reduceRight((rest, each) => rest * NUMBER_COUNT + each, 0) * FIRST_COUNT + first;
}
