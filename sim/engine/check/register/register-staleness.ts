import type { Operation } from "../../contract/history.ts";
import { compareByTime } from "../certificate.ts";
import { effectEndUs } from "../operation-times.ts";
import { withoutConditions } from "./as-register.ts";
import { findZoneConflict, gatherClusters } from "./register-zones.ts";
import type { Cluster, RegisterConflict } from "./cluster.ts";
import type { RegisterOperation } from "./register-operation.ts";
import { runningBest } from "./running-best.ts";
import { countBelow } from "./sorted-search.ts";

/** How far the hits of one register are from being linearizable. Misses are ignored. */
export interface Staleness {
  /**
   * The smallest Δ, in whole microseconds, for which the history would be linearizable if every get had been
   * called Δ earlier (Δ-atomicity; Golab, Li and Shah, PODC 2011). 0 for a linearizable history.
   */
  readonly deltaUs: number;
  /** The get whose value had been replaced for the longest time, or null if no get is certainly stale. */
  readonly oldest: StaleRead | null;
  /** The get whose value was the most versions behind. */
  readonly mostBehind: StaleRead | null;
}

/** A get of a value that had certainly been replaced. */
export interface StaleRead {
  readonly read: Operation;
  readonly write: Operation;
  /** The first write to end among those that were called after `write` had ended. */
  readonly replacedBy: Operation;
  /** The time from the end of `replacedBy` to the call of the get. */
  readonly byUs: number;
  /**
   * The number of newer writes that had ended when the get was called. In k-staleness terms, k is this number
   * plus 1.
   */
  readonly versions: number;
}

/**
 * Measures the staleness of one register, by a binary search over Δ with about 40 checks of O(n log n).
 * Compare-and-sets count as plain sets.
 *
 * @returns a conflict if no Δ would help: a value that nobody wrote, or that was read before its write was
 * called
 */
export function measureStaleness(operations: readonly RegisterOperation[]): Staleness | RegisterConflict {
  const plain = withoutConditions(operations);
  const register = gatherClusters(plain);
  if ("condition" in register) return register;
  const stale = staleReads(plain);
  const most = (rank: (read: StaleRead) => number): StaleRead | null =>
    stale.reduce<StaleRead | null>(
      (best, each) => (best === null || rank(each) > rank(best) ? each : best),
      null,
    );
  return {
    deltaUs: smallestDelta(register.clusters),
    oldest: most(({ byUs }) => byUs),
    mostBehind: most(({ versions }) => versions),
  };
}

/**
 * Finds the smallest Δ, in microseconds, such that the history has no conflict if every read is called Δ
 * earlier. Binary search works because a larger Δ never adds a conflict, and the age of the oldest value read
 * is an upper bound.
 */
function smallestDelta(clusters: readonly Cluster[]): number {
  // The initial value's write has no finite time, so clamp ages to the first time in the history.
  const moments = clusters.flatMap(({ write, earliestEndUs }) => [write.callUs, earliestEndUs]);
  const firstUs = moments.filter(Number.isFinite).reduce((first, us) => Math.min(first, us), Infinity);
  const ages = clusters.map(({ write, latestCallUs }) => latestCallUs - Math.max(write.callUs, firstUs));
  let enough = Math.ceil(ages.filter(Number.isFinite).reduce((most, age) => Math.max(most, age), 0));
  let tooLittle = -1;
  while (enough - tooLittle > 1) {
    const deltaUs = Math.floor((tooLittle + enough) / 2);
    if (findZoneConflict(clusters.map((cluster) => calledEarlier(cluster, deltaUs))) === null)
      enough = deltaUs;
    else tooLittle = deltaUs;
  }
  return enough;
}

function calledEarlier(cluster: Cluster, deltaUs: number): Cluster {
  return { ...cluster, latestCallUs: Math.max(cluster.write.callUs, cluster.latestCallUs - deltaUs) };
}

/** Finds the gets of one register that certainly returned a replaced value, in time order. O(n log n). */
export function staleReads(operations: readonly Operation[]): StaleRead[] {
  const writes = operations.filter(({ kind, result }) => kind !== "get" && result !== "fail");
  const writeOf = new Map<string | null, Operation>();
  for (const write of writes) if (write.kind === "set") writeOf.set(write.value, write);
  // Finds the write that ended first among those called after a given time. `runningBest` finds a maximum
  // below a limit, so both times are negated.
  const firstToEnd = runningBest(
    writes,
    ({ callUs }) => -callUs,
    (write) => -effectEndUs(write),
  );
  const found = [...operations].sort(compareByTime).flatMap((read) => {
    if (read.kind !== "get" || read.result !== "ok" || read.value === null) return [];
    const write = writeOf.get(read.value);
    if (write === undefined) return [];
    const replacedBy = firstToEnd.below(-effectEndUs(write));
    if (replacedBy === null || effectEndUs(replacedBy) >= read.callUs) return [];
    return [{ read, write, replacedBy, byUs: read.callUs - effectEndUs(replacedBy) }];
  });
  const versions = countDominated(
    writes.map((write) => ({ x: -write.callUs, y: effectEndUs(write) })),
    found.map(({ read, write }) => ({ x: -effectEndUs(write), y: read.callUs })),
  );
  return found.map((each, index) => ({ ...each, versions: versions[index] ?? 0 }));
}

export interface Point {
  readonly x: number;
  readonly y: number;
}

/**
 * For each limit, counts the points that are strictly below it in both coordinates. Sweeps by x and keeps the
 * counts by y in a binary indexed tree (Fenwick 1994), in O(n log n).
 */
export function countDominated(points: readonly Point[], limits: readonly Point[]): number[] {
  const heights = points.map(({ y }) => y).sort((a, b) => a - b);
  const tree = new Int32Array(heights.length + 1);
  const byX = [...points].sort((a, b) => a.x - b.x);
  const counts = limits.map(() => 0);
  const inOrder = limits.map((limit, index) => ({ limit, index })).sort((a, b) => a.limit.x - b.limit.x);
  let next = 0;
  for (const { limit, index } of inOrder) {
    for (let point = byX[next]; point !== undefined && point.x < limit.x; point = byX[++next]) {
      add(countBelow(heights, point.y) + 1);
    }
    counts[index] = sumOfFirst(countBelow(heights, limit.y));
  }
  return counts;

  function add(place: number): void {
    for (let at = place; at < tree.length; at += at & -at) tree[at] = (tree[at] as number) + 1;
  }

  function sumOfFirst(count: number): number {
    let sum = 0;
    for (let at = count; at > 0; at -= at & -at) sum += tree[at] as number;
    return sum;
  }
}
