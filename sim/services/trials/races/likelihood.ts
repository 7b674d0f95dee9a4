/**
 * Ranks request pairs by how likely they are to race. Most races are a write that relies on an earlier read
 * without a lock.
 */
import type { LiveCall } from "../../calls/live-call.ts";
import { isLock } from "../../calls/locks.ts";
import type { ListedPair } from "../listed-pair.ts";
import { conflictsWith, namesIn, type Profile } from "../orders.ts";
import { type Candidate, hasEffect, type Surveyed } from "../surveyed.ts";

type Steps = Pick<Profile, "calls" | "reads" | "writes">;

/** A request that goes on without the lock, as after a throttle's `SET NX`, is not protected by it. */
const takesLock = (call: LiveCall): boolean => isLock(call) && call.answer?.noChange === undefined;

/**
 * Scores a request that reads data that `other` writes: 3 if it then writes that data too, 2 if it writes
 * other data, 1 if it does either under a lock, and 0 if no write follows the read.
 */
export function exposureOf({ calls }: Steps, other: Steps): number {
  const exposures = calls.map((call, at) => {
    if (namesIn(call, "writes").length > 0 || !conflictsWith(call, other)) return 0;
    const written = calls.slice(at + 1).flatMap((later) => namesIn(later, "writes"));
    if (written.length === 0) return 0;
    if (calls.slice(0, at + 1).some(takesLock)) return 1;
    return namesIn(call, "reads").some((name) => written.includes(name)) ? 3 : 2;
  });
  return Math.max(0, ...exposures);
}

/**
 * Scores how likely two requests are to race. Memory and file accesses are invisible, so their users score at
 * least 2.
 */
function likelihoodOf(a: Candidate, b: Candidate, usesMemory: boolean): number {
  const isUnseen =
    usesMemory || [a, b].some(({ calls, storesLocally }) => calls.length === 0 || storesLocally);
  return Math.max(exposureOf(a, b), exposureOf(b, a), isUnseen ? 2 : 0);
}

/** Whether this write is likely to race with a second copy of itself, according to `likeliestRoutes`. */
export const mayRaceWithItself = (of: Surveyed): boolean =>
  !of.isAtomic && hasEffect(of) && likeliestRoutes([of]).length > 0;

/**
 * The pairs of operations that may race without a lock, the likeliest first. Among equals, an operation with
 * itself comes first.
 */
export function likeliestRoutes(operations: readonly Surveyed[]): (readonly [Surveyed, Surveyed])[] {
  const rankOf = ([a, b]: readonly [Surveyed, Surveyed]): number =>
    likelihoodOf(a, b, a.isRemembered || b.isRemembered) + (a === b ? 0.5 : 0);
  return operations
    .flatMap((a, at) => operations.slice(at).map((b) => [a, b] as const))
    .filter((pair) => pair.some(({ isRead }) => !isRead) && rankOf(pair) >= 2)
    .sort((x, y) => rankOf(y) - rankOf(x) || y[0].before.length - x[0].before.length);
}

/**
 * Sorts pairs by how likely they are to race. @param owed the pairs known to change the same row, which win
 * ties
 */
export function likelyFirst(pairs: readonly ListedPair[], owed: ReadonlySet<ListedPair>): ListedPair[] {
  const rankOf = ({ pair, candidates: [a, b] }: ListedPair): number =>
    likelihoodOf(a as Candidate, b as Candidate, pair.restarts === true) - Number(pair.isPrivate === true);
  return pairs.toSorted((a, b) => rankOf(b) - rankOf(a) || Number(owed.has(b)) - Number(owed.has(a)));
}
