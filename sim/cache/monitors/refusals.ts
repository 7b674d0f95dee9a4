import type { Insight } from "../../../src/base/witness.ts";
import { ask, type ClusterView, type SeenNode } from "./cluster-view.ts";

/**
 * Checks the writes that one incarnation of a node rejects as "store-full". A replica that already holds a
 * key must accept any new value for it. The same applies to a key with a tombstone, unless the replica is at
 * its value limit.
 */
export interface RefusalWatch {
  began(operation: string, key: string): void;
  /**
   * Called when a transaction fails. A transaction is rejected as a whole unless there is capacity for every
   * key that it writes and for its log entry.
   */
  transactionFailed(operations: readonly string[], keys: readonly string[], tookMs: number): void;
  changed(): void;
  /**
   * Called when an operation ends. Returns a violation or null.
   * @param isRefused whether the operation failed because replicas were full
   */
  ended(operation: string, key: string, isRefused: boolean): string | null;
}

/** A node's capacity including its reserve, as a multiple of its limit. */
const WITH_RESERVE = 1.5;

export function createRefusalWatch(
  view: ClusterView,
  self: SeenNode,
  nowUs: () => number,
  valuesMax = Infinity,
): RefusalWatch {
  /** The start times of the operations that began while all replicas had capacity for their key. */
  const open = new Map<string, number>();
  /** The operations of transactions that lacked capacity. */
  const withoutCapacity = new Set<string>();

  function isFull(node: SeenNode): boolean {
    const records = ask(node, ({ held }) => held?.());
    if (records === null) return true;
    return records.size >= valuesMax && records.count(({ value }) => value !== null) >= valuesMax;
  }

  /**
   * Whether all replicas had capacity for the key. Replicas that are down are ignored, because they reject
   * nothing.
   */
  function hadCapacity(key: string, sinceUs: number): boolean {
    const question = ({ voteOn }: Insight) => voteOn?.(key);
    let hasVotes = false;
    for (const node of view.nodes.values()) {
      const vote = node.isUp ? ask(node, question) : null;
      if (vote === null) continue;
      if (vote.record === null) return false;
      if (vote.record.value === null && ((node.fullUs ?? -1) >= sinceUs || isFull(node))) return false;
      hasVotes = true;
    }
    return hasVotes;
  }

  return {
    began(operation, key) {
      const atUs = nowUs();
      if (!withoutCapacity.delete(operation) && hadCapacity(key, atUs)) open.set(operation, atUs);
    },
    transactionFailed(operations, keys, tookMs) {
      const sinceUs = nowUs() - 1000 * tookMs;
      const hadReserve = [...view.nodes.values()].every(
        ({ noReserveUntilUs = -Infinity }) => noReserveUntilUs < sinceUs,
      );
      if (hadReserve && keys.every((key) => hadCapacity(key, sinceUs))) return;
      for (const operation of operations) withoutCapacity.add(operation);
    },
    changed() {
      if (valuesMax === Infinity) return;
      if (isFull(self)) self.fullUs = nowUs();
      const count = ask(self, ({ held }) => held?.())?.size ?? 0;
      if (count >= WITH_RESERVE * valuesMax) self.noReserveUntilUs = Infinity;
      else if (self.noReserveUntilUs === Infinity) self.noReserveUntilUs = nowUs();
    },
    ended(operation, key, isRefused) {
      const sinceUs = open.get(operation);
      open.delete(operation);
      if (!isRefused || sinceUs === undefined || !hadCapacity(key, sinceUs)) return null;
      return `a write of "${key}" was refused because there was no room, although its owners held the key`;
    },
  };
}
