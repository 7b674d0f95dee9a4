import type { Chooser, Site } from "./choices.ts";
import { createDraw } from "./draw.ts";

export interface PriorityOptions {
  /** The chooser for every choice other than the delays of `chains`. */
  readonly usual: Chooser;
  readonly seed: number;
  /** The bug depth d of the PCT guarantee: one more than the number of priority change points. */
  readonly depth: number;
  /**
   * For each network link that gets a priority, the label of the random choice that decides its message
   * delays.
   */
  readonly chains: readonly string[];
  /** All priority changes happen before this time. */
  readonly untilUs: number;
  readonly nowUs: () => number;
}

/**
 * A link whose priority was lowered gets a latency quantile of at least this, which makes it slower than all
 * other links.
 */
const LOWERED_FROM = 0.99;

/**
 * Probabilistic concurrency testing (Burckhardt, Kothari, Musuvathi and Nagarakatti, "A Randomized Scheduler
 * with Probabilistic Guarantees of Finding Bugs", ASPLOS 2010), for a world in which delays decide the order.
 * In the paper, threads have random priorities and the one with the highest runs, except that at d - 1 random
 * steps the running thread falls below all others. Here the links take the place of threads, as the chains do
 * in Ozkan et al., "Randomized Testing of Distributed Systems with Probabilistic Guarantees", OOPSLA 2018.
 * The priority of a link is the quantile of the latency of all its messages. So if two messages leave at the
 * same time on equal links, the one on the link with the higher priority always arrives first. At each of d -
 * 1 random times one link falls below all others.
 *
 * Take n chains, of which one must be ahead of the n - 1 others, and d - 1 changes that must each hit one
 * chain within a window of `w` of the time `T` in which changes may come. A run does this with a probability
 * of at least 1/n · (w / (T n))^(d-1). That is the published 1/(n k^(d-1)) with k = T n / w steps. The
 * guarantee holds for the order of messages that are under way together, within their longest delay. It does
 * not hold for timers, which fire when they are due, nor for faults.
 *
 * Priorities and change points depend only on the seed, the chain and the number of the change. So removing
 * an operation from a plan leaves them unchanged, and so does adding a chain, unless a change point picks it.
 */
export function createPriorityChooser(options: PriorityOptions): Chooser {
  const { usual, seed, depth, chains, untilUs, nowUs } = options;
  const draw = createDraw(seed).at("priorities");
  const priorityOf = new Map(chains.map((chain) => [chain, draw.at(chain).uniform("first") * LOWERED_FROM]));
  const changes = Array.from({ length: depth - 1 }, (_, index) => {
    const change = draw.at(`change-${index + 1}`);
    return {
      atUs: change.uniform("time") * untilUs,
      chain: smallestBy(chains, (chain) => change.at(chain).uniform("pick")),
      quantile: LOWERED_FROM + ((1 - LOWERED_FROM) * (depth - 1 - index)) / depth,
    };
  }).sort((a, b) => a.atUs - b.atUs);
  let changed = 0;
  const bySite = new Map<Site, string | null>();

  function chainOf(place: Site): string | null {
    let chain = bySite.get(place);
    if (chain === undefined) bySite.set(place, (chain = priorityOf.has(place.label) ? place.label : null));
    return chain;
  }

  return {
    quantile(place, cause, ordinal) {
      const chain = chainOf(place);
      if (chain === null) return usual.quantile(place, cause, ordinal);
      for (let next = changes[changed]; next !== undefined && next.atUs <= nowUs(); next = changes[changed]) {
        if (next.chain !== null) priorityOf.set(next.chain, next.quantile);
        changed++;
      }
      return priorityOf.get(chain) ?? 0;
    },
  };
}

function smallestBy(items: readonly string[], valueOf: (item: string) => number): string | null {
  let smallest: string | null = null;
  let least = Infinity;
  for (const item of items) {
    const value = valueOf(item);
    if (value < least) [smallest, least] = [item, value];
  }
  return smallest;
}
