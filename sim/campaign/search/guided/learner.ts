import type { SeedRange } from "../../../engine/registry/job.ts";
import type { Behaviour } from "../../../engine/run/behaviour/behaviour.ts";
import { mergeBehaviours, noBehaviour, tallyBehaviour } from "../behaviour-tally.ts";
import { createGuide, guidedSeed } from "./guide.ts";

/** The guided strategy for seeds that run sequentially in one thread. */
export interface Learner {
  /** Returns the seed to run in place of the given one. It may be a seed that mutates an earlier plan. */
  seedFor(seed: number): number;
  learn(seed: number, behaviour: Behaviour): void;
}

export function createLearner(seeds: SeedRange): Learner {
  const guide = createGuide(seeds);
  let known = noBehaviour;
  return {
    seedFor(seed) {
      if (!guide.isOpen(seed)) guide.learn(known.transitions);
      return guidedSeed(seed, guide.generationsOf({ first: seed, last: seed }));
    },
    learn(seed, behaviour) {
      known = mergeBehaviours(known, tallyBehaviour(seed, behaviour));
    },
  };
}
