/**
 * Divides the keys of a sampled workload into groups of similar popularity. One key of each group is
 * simulated.
 */
import type { Popularity } from "./scenario/scenario-workload.ts";

/** Consecutive keys in the order of popularity, counted from 0, with their share of all requests. */
export interface KeyGroup {
  readonly first: number;
  readonly size: number;
  readonly share: number;
}

/**
 * The largest fraction of the traffic for one group of keys. It gives the hottest keys smaller groups,
 * because otherwise one simulated key, on one machine, could receive most of the traffic.
 */
const GROUP_SHARE_MAX = 0.04;

/** Yields groups of up to `factor` keys, the most popular first. */
export function* keyGroups(
  popularity: Popularity | undefined,
  keyCount: number,
  factor: number,
): Generator<KeyGroup> {
  const shareOfFirst = cumulativeShare(popularity, keyCount);
  const hotCount = popularity?.kind === "hot" ? popularity.keys : 0;
  for (let first = 0; first < keyCount;) {
    const before = shareOfFirst(first);
    let end = Math.min(first + factor, keyCount, first < hotCount ? hotCount : Infinity);
    while (end > first + 1 && shareOfFirst(end) - before > GROUP_SHARE_MAX) end--;
    yield { first, size: end - first, share: shareOfFirst(end) - before };
    first = end;
  }
}

/** Returns a function that gives the share of the requests that go to the `count` most popular keys. */
export function cumulativeShare(
  popularity: Popularity | undefined,
  keyCount: number,
): (count: number) => number {
  if (popularity?.kind === "zipf") {
    const sumTo = zipfSums(popularity.exponent);
    const total = sumTo(keyCount);
    return (count) => sumTo(count) / total;
  }
  if (popularity?.kind !== "hot" || popularity.keys >= keyCount) return (count) => count / keyCount;
  const { keys, share } = popularity;
  return (count) =>
    count <= keys ? (share * count) / keys : share + ((1 - share) * (count - keys)) / (keyCount - keys);
}

/** Beyond this rank, an integral replaces the sum, with an error below one millionth. */
const EXACT_RANKS = 1000;

function zipfSums(exponent: number): (count: number) => number {
  const sums = [0];
  for (let rank = 1; rank <= EXACT_RANKS; rank++)
    sums.push((sums[rank - 1] as number) + Math.exp(-exponent * Math.log(rank)));
  const integral = (rank: number): number =>
    exponent === 1 ? Math.log(rank + 0.5) : Math.exp((1 - exponent) * Math.log(rank + 0.5)) / (1 - exponent);
  return (count) => sums[count] ?? (sums[EXACT_RANKS] as number) + (integral(count) - integral(EXACT_RANKS));
}
