/** Chooses the runs that can still change a study's decision. */
import { groupBy } from "../../engine/kernel/collections.ts";
import { type BoundVerdict, isUndecided, type JudgedCandidate } from "./cheapest.ts";
import { cheapestFirst } from "./ranking.ts";
import { SEEDS_ENOUGH } from "./statistics.ts";
import type { Study } from "./study.ts";

/**
 * Maps each candidate that must run again to the number of seeds that it should then have. The number
 * doubles, because every further look at an interval is another chance of a wrong verdict.
 */
export function nextRuns(
  study: Study,
  search: BoundVerdict,
  seedsOf: (name: string) => number,
): Map<string, number> {
  const { seedsMax = study.seeds } = study;
  const winner = search.candidates.find(({ policy }) => policy === search.cheapest);
  const ties = (search.ties ?? []).filter(({ seedsNeeded }) => (seedsNeeded ?? Infinity) <= seedsMax);
  const wantedBy = (candidate: JudgedCandidate): number => {
    const seeds = seedsOf(candidate.policy);
    // Its next seeds have already served to confirm or refute it.
    if (candidate.confirmation !== undefined) return seeds;
    if (candidate === winner)
      return ties.some(({ policy }) => seedsOf(policy) >= seeds) ? 2 * seeds : SEEDS_ENOUGH;
    const mayWin = isUndecided(candidate) && (winner === undefined || cheapestFirst(candidate, winner) < 0);
    return mayWin || ties.some(({ policy }) => policy === candidate.policy) ? 2 * seeds : seeds;
  };
  const next = new Map<string, number>();
  for (const candidate of search.candidates) {
    const seeds = Math.min(seedsMax, wantedBy(candidate));
    if (seeds > seedsOf(candidate.policy)) next.set(candidate.policy, seeds);
  }
  // Each design moves on to its next value once no earlier one can meet the bounds. Bisection would skip
  // values, and so could miss the few that lie between two limits.
  for (const [design, tried] of groupBy(search.candidates, ({ inRange }) => inRange?.design ?? null)) {
    const untried = study.candidates.find(
      ({ name, inRange }) => inRange?.design === design && seedsOf(name) === 0,
    );
    if (untried?.inRange === undefined) continue;
    const { place } = untried.inRange;
    const earlier = tried.filter(({ inRange }) => (inRange?.place ?? 0) < place);
    if (earlier.every(({ policy, eliminatedBy }) => eliminatedBy !== null && !next.has(policy)))
      next.set(untried.name, study.seeds);
  }
  return next;
}
