import { createDraw } from "../../../engine/kernel/draw.ts";
import { variedSeed } from "../../../engine/plan/vary/varied-seed.ts";
import type { SeedRange } from "../../../engine/registry/job.ts";
import type { BehaviourTally } from "../behaviour-tally.ts";

/**
 * Chooses the plans of a coverage-guided campaign, where a seed may run a mutation of an earlier plan. Seeds
 * run in batches (generations), and each batch learns only from earlier ones, so the result does not depend
 * on which worker runs which seed, or when.
 */
export interface Guide {
  /** Whether this seed may run yet, which requires the results of all earlier generations of seeds. */
  isOpen(seed: number): boolean;
  /** The last seed of the current generation. */
  readonly last: number;
  /**
   * Ends the current generation, and starts the next. @param transitions the transitions that all seeds so
   * far have reached
   */
  learn(transitions: BehaviourTally["transitions"]): void;
  /** Returns the generations (batches of seeds) that overlap this range, to pass to {@link guidedSeed}. */
  generationsOf(seeds: SeedRange): readonly Generation[];
}

/** A range of seeds that all mutate the same set of earlier plans. */
export interface Generation {
  readonly seeds: SeedRange;
  /** The seeds of the plans that were the first to show a transition, in the order in which they ran. */
  readonly kept: readonly number[];
}

/**
 * The number of seeds in the first generation. Each later generation is as long as all the earlier ones
 * together.
 */
const FIRST_LENGTH = 16;
/**
 * The fraction of seeds that mutate an earlier plan. The others generate a fresh plan, as in an unguided
 * campaign.
 */
const VARIED_SHARE = 0.5;

export function createGuide({ first }: SeedRange): Guide {
  const generations: Generation[] = [{ seeds: { first, last: first + FIRST_LENGTH - 1 }, kept: [] }];
  const latest = (): Generation => generations.at(-1) as Generation;
  return {
    isOpen: (seed) => seed <= latest().seeds.last,
    get last() {
      return latest().seeds.last;
    },
    learn(transitions) {
      const { last } = latest().seeds;
      const news = [...new Set(transitions.map(([, seed]) => seed))].sort((a, b) => a - b);
      const kept = news.map((seed) => guidedSeed(seed, generations));
      generations.push({ seeds: { first: last + 1, last: last + (last - first + 1) }, kept });
    },
    generationsOf: ({ first: from, last: to }) =>
      generations.filter(({ seeds }) => seeds.first <= to && from <= seeds.last),
  };
}

/**
 * Returns the seed to run in place of `seed`: either `seed` itself, or one that mutates an earlier plan.
 * Plans that were kept later found rarer state transitions, so they are chosen more often.
 */
export function guidedSeed(seed: number, generations: readonly Generation[]): number {
  const kept = generations.find(({ seeds }) => seed <= seeds.last)?.kept ?? [];
  const draw = createDraw(seed).at("guide");
  if (kept.length === 0 || draw.uniform("kind") >= VARIED_SHARE) return seed;
  const parent = kept[Math.floor(Math.sqrt(draw.uniform("parent")) * kept.length)] as number;
  return variedSeed(parent, draw.uniform("variation"));
}
