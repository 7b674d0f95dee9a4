import { hasSucceeded } from "../../engine/check/untested.ts";
import { NOT_SUPPORTED_ERROR } from "../../engine/contract/history.ts";
import type { Behaviour } from "../../engine/run/behaviour/behaviour.ts";
import type { Outcome } from "../../engine/run/outcome.ts";
import { assertionFeature } from "./assertion-tally.ts";
import { consensusFeatures } from "./consensus-gaps.ts";
import { countWhile } from "../../engine/kernel/collections.ts";

/** The behaviours observed in many runs. Tallies can be merged in any order, and their size is bounded. */
export interface BehaviourTally {
  /** Each observed feature, as `kind/name`, with the number of runs that showed it. Sorted by name. */
  readonly features: readonly (readonly [feature: string, runs: number])[];
  /**
   * Hashes of the observed state transitions in ascending order, each with the lowest seed that showed it.
   * Only the smallest {@link TRANSITIONS_KEPT} hashes are kept. They are as good as a random sample, and do
   * not depend on how the seeds were split among workers (the "k minimum values" of Bar-Yossef et al., RANDOM
   * 2002).
   */
  readonly transitions: readonly (readonly [transition: number, seed: number])[];
}

export const TRANSITIONS_KEPT = 4096;
/** The number of features is capped, because a system may report any number of distinct state names. */
export const FEATURES_KEPT = 2000;

export const noBehaviour: BehaviourTally = { features: [], transitions: [] };

export function tallyBehaviour(seed: number, { features, transitions }: Behaviour): BehaviourTally {
  return {
    features: features.map((feature) => [feature, 1]),
    transitions: transitions.slice(0, TRANSITIONS_KEPT).map((transition) => [transition, seed]),
  };
}

/**
 * Adds coverage features for a user's system: requested and successful operations, unreachable hosts, and
 * assertions.
 */
export function withAnswers({ behaviour, record }: Pick<Outcome, "behaviour" | "record">): Behaviour {
  const answers = new Set(record.unreachable?.map(({ text }) => `unreachable/${text}`));
  for (const assertion of record.assertions ?? []) answers.add(assertionFeature(assertion));
  for (const feature of consensusFeatures(record)) answers.add(feature);
  const { refusals = {} } = (record.plan.trials ?? {}) as { refusals?: Record<string, number> };
  for (const operation of record.history) {
    const { f, kind, error } = operation;
    // Record that the policy does not support this operation. One rejection is enough, since others may fail
    // earlier, as on a crashed node.
    if (f !== undefined && kind !== "call" && error === NOT_SUPPORTED_ERROR) answers.add(`unsupported/${f}`);
    if (f === undefined || error === NOT_SUPPORTED_ERROR || refusals[f] !== undefined) continue;
    answers.add(`asked/${f}`);
    if (hasSucceeded(operation)) answers.add(`answered/${f}`);
  }
  if (answers.size === 0) return behaviour;
  return { ...behaviour, features: [...behaviour.features, ...answers].sort() };
}

export function mergeBehaviours(a: BehaviourTally, b: BehaviourTally): BehaviourTally {
  if (isNothing(b)) return a;
  if (isNothing(a)) return b;
  return {
    features: mergeSorted(a.features, b.features, (x, y) => x + y).slice(0, FEATURES_KEPT),
    transitions: mergeTransitions(a.transitions, b.transitions),
  };
}

function isNothing({ features, transitions }: BehaviourTally): boolean {
  return features.length === 0 && transitions.length === 0;
}

type Entries<Key> = readonly (readonly [key: Key, value: number])[];

/** Merges two transition lists, without allocating in the usual case that nothing is new. */
function mergeTransitions(a: Entries<number>, b: Entries<number>): Entries<number> {
  const [large, small] = a.length >= b.length ? [a, b] : [b, a];
  const isKnown = small.every(([transition, seed]) => {
    const at = countWhile(large, ([other]) => other < transition);
    const found = large[at];
    if (found === undefined) return large.length >= TRANSITIONS_KEPT;
    return found[0] === transition && found[1] <= seed;
  });
  return isKnown ? large : mergeSorted(large, small, Math.min).slice(0, TRANSITIONS_KEPT);
}

function mergeSorted<Key extends string | number>(
  a: Entries<Key>,
  b: Entries<Key>,
  join: (x: number, y: number) => number,
): Entries<Key> {
  const merged: (readonly [Key, number])[] = [];
  let [i, j] = [0, 0];
  while (i < a.length || j < b.length) {
    const [one, other] = [a[i], b[j]];
    if (other === undefined || (one !== undefined && one[0] < other[0])) {
      if (one !== undefined) merged.push(one);
      i++;
    } else if (one === undefined || other[0] < one[0]) {
      merged.push(other);
      j++;
    } else {
      merged.push([one[0], join(one[1], other[1])]);
      i++;
      j++;
    }
  }
  return merged;
}
