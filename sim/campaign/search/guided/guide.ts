import { createDraw } from "../../../engine/kernel/draw.ts";
import { variedSeed } from "../../../engine/plan/vary/varied-seed.ts";
import type { SeedRange } from "../../../engine/registry/job.ts";
import type { BehaviourTally } from "../behaviour-tally.ts";

/**
 * Decides which plans a guided campaign runs in place of those of its seeds. Seeds run in generations. Each
 * generation learns from all earlier ones, and from nothing else. So it does not matter which worker runs
 * which seed, and when.
 */
export interface Guide {
  /** Whether the generation of this seed may run. */
  isOpen(seed: number): boolean;
  /** The last seed of the generation that runs now. */
  readonly last: number;
  /** Ends the generation. @param transitions those that all seeds until now have shown */
  learn(transitions: BehaviourTally["transitions"]): void;
  /** The generations to which the seeds belong, for {@link guidedSeed}. */
  generationsOf(seeds: SeedRange): readonly Generation[];
}

/** Seeds that learn from the same plans. */
export interface Generation {
  readonly seeds: SeedRange;
  /** The seeds of the plans that were the first to show a transition, in the order in which they ran. */
  readonly kept: readonly number[];
}

/** Each later generation is as long as all before it. */
const FIRST_LENGTH = 16;
/** The other seeds get a plan of their own, as in other campaigns. */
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

/** The seed whose plan runs in place of this one's. Late plans are varied more often: what they showed is rare. */
export function guidedSeed(seed: number, generations: readonly Generation[]): number {
  const kept = generations.find(({ seeds }) => seed <= seeds.last)?.kept ?? [];
  const draw = createDraw(seed).at("guide");
  if (kept.length === 0 || draw.uniform("kind") >= VARIED_SHARE) return seed;
  const parent = kept[Math.floor(Math.sqrt(draw.uniform("parent")) * kept.length)] as number;
  return variedSeed(parent, draw.uniform("variation"));
}
