import type { Operation } from "../../contract/history.ts";
import { compareByTime } from "../certificate.ts";
import { effectEndUs } from "../operation-times.ts";
import type { RegisterOperation } from "./register-operation.ts";
import { countBelow } from "./sorted-search.ts";
import { conflict, joinChains } from "./compare-and-set.ts";
import { quoted } from "../wording.ts";
import type { BrokenCondition, Cluster, RegisterConflict } from "./cluster.ts";
import type { Mutable } from "../../kernel/collections.ts";

/**
 * The zone algorithm: decides exactly, in O(n log n), whether the history of a register with unique written
 * values is linearizable.
 *
 * P. Gibbons and E. Korach, "Testing shared memories", SIAM J. Computing 26(4), 1997, section 4; with the
 * terms of W. Golab, X. Li and M. Shah, "Analyzing consistency properties for fun and profit", PODC 2011.
 *
 * A value's cluster is its write and every read that returned it. In any linearization a cluster is one
 * uninterrupted block, so only two times matter: the earliest end f and the latest call s of its operations.
 * - If f < s, [f, s] is a forward zone: the register held the value throughout.
 * - Otherwise [s, f] is a backward zone: all operations of the cluster can take effect at any one instant in
 *   it.
 *
 * The history is linearizable if and only if
 * 1. every value read was written (`thin-air`),
 * 2. no read ends before its write is called (`read-before-write`),
 * 3. no two forward zones overlap (`two-values-at-once`),
 * 4. no backward zone lies strictly inside a forward zone (`value-came-back`).
 *
 * Operations that touch at one instant are concurrent, so every comparison is strict. Example: `set a` 0..1,
 * `get a` 3..4, `set b` 2..3. Cluster a has the forward zone [1, 3], and b the backward zone [2, 3]. Both the
 * get and then b may take effect at 3. If b ended at 2.999, it would be strictly inside, and a would have
 * come back after b replaced it.
 */

export interface ClusteredOperations {
  readonly clusters: readonly Cluster[];
  /** The gets that found nothing, which the caller checks separately. */
  readonly misses: readonly RegisterOperation[];
}

export function hasForwardZone(cluster: Cluster): boolean {
  return cluster.earliestEndUs < cluster.latestCallUs;
}

/**
 * Returns the operations that determine the time interval (zone) of a value: its write, the operation that
 * ends first, the one that is called last, and those in `cluster.links`.
 */
export function zoneWitnesses(cluster: Cluster): readonly RegisterOperation[] {
  return [cluster.write, cluster.earliestEnd, cluster.latestCall, ...(cluster.links ?? [])];
}

export function clusterOfWrite(write: RegisterOperation): Cluster {
  return {
    write,
    earliestEnd: write,
    earliestEndUs: effectEndUs(write),
    latestCall: write,
    latestCallUs: write.callUs,
  };
}

/**
 * Sorts one key's operations into clusters. Failed operations and reads without a response are left out.
 * An indeterminate write stays, with no end time. If its value was never read it cannot cause a conflict,
 * because it can be ordered after everything else.
 *
 * @throws when two writes have the same value, because the algorithm requires unique values
 */
export function gatherClusters(
  operations: readonly RegisterOperation[],
): ClusteredOperations | RegisterConflict {
  const clusters: Mutable<Cluster>[] = [];
  const byValue = new Map<string, Mutable<Cluster>>();
  let isChained = false;
  for (const operation of operations) {
    if (operation.kind === "get" || operation.result === "fail") continue;
    const cluster: Mutable<Cluster> = clusterOfWrite(operation);
    clusters.push(cluster);
    if (operation.kind === "delete") continue;
    if (operation.replaces !== undefined) isChained = true;
    const value = writtenValue(operation);
    const duplicate = byValue.get(value);
    if (duplicate !== undefined) {
      throw new Error(
        `${duplicate.write.id} and ${operation.id} both write ${quoted(value)} to ${quoted(operation.key)}: ` +
          "the values written in a history must be unique",
      );
    }
    byValue.set(value, cluster);
  }

  const misses: RegisterOperation[] = [];
  let invented: RegisterOperation | null = null;
  let premature: { cluster: Cluster; read: RegisterOperation } | null = null;
  for (const read of operations) {
    if (read.kind !== "get" || read.result !== "ok") continue;
    if (read.value === null) {
      misses.push(read);
      continue;
    }
    const cluster = byValue.get(read.value);
    if (cluster === undefined) {
      if (invented === null || compareByTime(read, invented) < 0) invented = read;
      continue;
    }
    if (
      read.returnUs < cluster.write.callUs &&
      (premature === null || compareByTime(read, premature.read) < 0)
    ) {
      premature = { cluster, read };
    }
    addRead(cluster, read);
  }

  if (invented !== null) return inventedValue(invented, operations);
  if (premature !== null) {
    const { cluster, read } = premature;
    return conflict("read-before-write", [cluster], [cluster.write, read]);
  }
  if (!isChained) return { clusters, misses };
  const chained = joinChains(clusters, byValue);
  return "condition" in chained ? chained : { clusters: chained.clusters, misses };
}

/**
 * Checks that no two forward zones overlap, and then that no backward zone lies inside a forward zone
 * (conditions 3 and 4 at `ClusteredOperations`). Returns the earliest conflict.
 */
export function findZoneConflict(clusters: readonly Cluster[]): RegisterConflict | null {
  const forward = clusters.filter(hasForwardZone).sort((a, b) => a.earliestEndUs - b.earliestEndUs);
  for (let index = 1; index < forward.length; index++) {
    const before = forward[index - 1] as Cluster;
    const after = forward[index] as Cluster;
    if (after.earliestEndUs < before.latestCallUs) return zoneConflict("two-values-at-once", before, after);
  }

  // The forward zones are now known to be disjoint, so only the last one that begins before a backward zone
  // can contain it.
  const beginnings = forward.map((cluster) => cluster.earliestEndUs);
  let first: { around: Cluster; inside: Cluster } | null = null;
  for (const inside of clusters) {
    if (hasForwardZone(inside)) continue;
    const around = forward[countBelow(beginnings, inside.latestCallUs) - 1];
    if (around === undefined || inside.earliestEndUs >= around.latestCallUs) continue;
    if (first === null || endsBefore(inside, first.inside)) first = { around, inside };
  }
  return first === null ? null : zoneConflict("value-came-back", first.around, first.inside);
}

function writtenValue(write: Operation): string {
  if (write.value === null) throw new Error(`${write.id} sets ${quoted(write.key)} to no value`);
  return write.value;
}

function addRead(cluster: Mutable<Cluster>, read: RegisterOperation): void {
  if (read.returnUs < cluster.earliestEndUs) {
    cluster.earliestEnd = read;
    cluster.earliestEndUs = read.returnUs;
  }
  if (read.callUs > cluster.latestCallUs) {
    cluster.latestCall = read;
    cluster.latestCallUs = read.callUs;
  }
}

function inventedValue(read: RegisterOperation, operations: readonly RegisterOperation[]): RegisterConflict {
  const failed = operations.filter(({ kind, value }) => kind === "set" && value === read.value);
  return conflict("thin-air", [], [...failed, read]);
}

function endsBefore(a: Cluster, b: Cluster): boolean {
  if (a.earliestEndUs !== b.earliestEndUs) return a.earliestEndUs < b.earliestEndUs;
  return compareByTime(a.write, b.write) < 0;
}

function zoneConflict(condition: BrokenCondition, a: Cluster, b: Cluster): RegisterConflict {
  return conflict(condition, [a, b], [...zoneWitnesses(a), ...zoneWitnesses(b)]);
}
