import { type BehaviourTally, TRANSITIONS_KEPT } from "./behaviour-tally.ts";
import { countSeeds, type SeedRange } from "../../engine/registry/job.ts";

/** Whether more seeds still find new behaviour. */
export interface Novelty {
  /** The number of distinct transitions of the cluster's abstract state. */
  readonly total: number;
  /** The number of transitions that only the last tenth of the seeds reached. */
  readonly newInLastTenth: number;
  /** The number of transitions after each tenth of the seeds. */
  readonly curve: readonly number[];
  /** True if there were too many transitions to keep, in which case the counts come from a sample. */
  readonly isSample: boolean;
}

const NOVELTY_PARTS = 10;

/**
 * @param seeds all seeds of the campaign. The range is divided into ten parts, and each transition is counted
 * in the part that contains its seed
 */
export function noveltyOf({ transitions }: BehaviourTally, seeds: SeedRange): Novelty {
  const size = countSeeds(seeds);
  const added = Array.from({ length: NOVELTY_PARTS }, () => 0);
  for (const [, seed] of transitions) {
    const part = Math.floor(((seed - seeds.first) * NOVELTY_PARTS) / size);
    added[part] = (added[part] ?? 0) + 1;
  }
  let total = 0;
  const curve = added.map((each) => (total += each));
  return {
    total,
    newInLastTenth: added[NOVELTY_PARTS - 1] ?? 0,
    curve,
    isSample: transitions.length >= TRANSITIONS_KEPT,
  };
}

/** Estimates how many transitions there were, if only a sample of them was kept. */
export function countTransitions({ transitions }: BehaviourTally): number {
  const largest = transitions.at(-1)?.[0];
  if (transitions.length < TRANSITIONS_KEPT || largest === undefined) return transitions.length;
  return ((TRANSITIONS_KEPT - 1) * HASHES) / largest;
}

const HASHES = 2 ** 32;
