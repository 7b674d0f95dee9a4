import type { Operation } from "../../contract/history.ts";
import { effectEndUs, expiresFromUs } from "../operation-times.ts";
import { countBelow, countUpTo } from "./sorted-search.ts";

/** A prefix-maximum index: finds the highest-ranked item among those whose position is below a limit. */
export interface RunningBest<T> {
  /** The best item whose position is below the limit, or null if there is none. */
  below(limit: number): T | null;
  /** The best item whose position is at most the limit, or null if there is none. */
  upTo(limit: number): T | null;
}

/** Builds the index in O(n log n). Each query takes O(log n). */
export function runningBest<T>(
  items: readonly T[],
  placeOf: (item: T) => number,
  rankOf: (item: T) => number,
): RunningBest<T> {
  const inPlace = [...items].sort((a, b) => placeOf(a) - placeOf(b));
  const places = inPlace.map(placeOf);
  const best: T[] = [];
  let bestRank = Number.NEGATIVE_INFINITY;
  for (const item of inPlace) {
    const rank = rankOf(item);
    const isBetter = best.length === 0 || rank > bestRank;
    if (isBetter) bestRank = rank;
    best.push(isBetter ? item : (best.at(-1) as T));
  }
  return {
    below: (limit) => best[countBelow(places, limit) - 1] ?? null,
    upTo: (limit) => best[countUpTo(places, limit) - 1] ?? null,
  };
}

/** Builds an index for finding the last-called operation among those that had returned by a given time. */
export function lastCalledOf<O extends Operation>(operations: readonly O[]): RunningBest<O> {
  return runningBest(
    operations,
    ({ returnUs }) => returnUs,
    ({ callUs }) => callUs,
  );
}

/** Indexes the deletes and expiring sets by the earliest time at which each may make the key absent. */
export function absencesOf(operations: readonly Operation[], allowanceUs: number): RunningBest<Operation> {
  const absentFromUs = (write: Operation): number =>
    write.kind === "delete" ? write.callUs : expiresFromUs(write, allowanceUs);
  const able = operations.filter(
    (each) => each.kind !== "get" && each.result !== "fail" && absentFromUs(each) < Number.POSITIVE_INFINITY,
  );
  return runningBest(able, absentFromUs, effectEndUs);
}
