import type { Insight } from "../../../src/base/witness.ts";
import { ask, type ClusterView, type SeenNode } from "./cluster-view.ts";

/**
 * Follows what one incarnation of a node refuses for want of room. Who holds a key has room for whatever comes to it; and for a new value
 * of a deleted key that it remembers, unless it has as many values as it may keep.
 */
export interface RefusalWatch {
  began(operation: string, key: string): void;
  /** A transaction is rejected as a whole, so its operations need room for all the keys that it writes, and for its log entry. */
  transactionFailed(operations: readonly string[], keys: readonly string[], tookMs: number): void;
  /** The node holds something else than before. */
  changed(): void;
  /** @param isRefused whether it has ended because replicas were full. Returns what is wrong, if anything */
  ended(operation: string, key: string, isRefused: boolean): string | null;
}

/** A node's capacity with its reserve, as a multiple of its limit. */
const WITH_RESERVE = 1.5;

/** @param valuesMax how many values a node keeps */
export function createRefusalWatch(
  view: ClusterView,
  self: SeenNode,
  nowUs: () => number,
  valuesMax = Infinity,
): RefusalWatch {
  /** The operations that began when all replicas had room for their key, and when. */
  const open = new Map<string, number>();
  /** The operations of transactions that lacked room. */
  const withoutRoom = new Set<string>();

  function isFull(node: SeenNode): boolean {
    const records = ask(node, ({ held }) => held?.());
    if (records === null) return true;
    return records.size >= valuesMax && records.count(({ value }) => value !== null) >= valuesMax;
  }

  /** Some replicas may be silent. They refuse nothing. */
  function hadRoom(key: string, sinceUs: number): boolean {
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
      if (!withoutRoom.delete(operation) && hadRoom(key, atUs)) open.set(operation, atUs);
    },
    transactionFailed(operations, keys, tookMs) {
      const sinceUs = nowUs() - 1000 * tookMs;
      const hadReserve = [...view.nodes.values()].every(
        ({ noReserveUntilUs = -Infinity }) => noReserveUntilUs < sinceUs,
      );
      if (hadReserve && keys.every((key) => hadRoom(key, sinceUs))) return;
      for (const operation of operations) withoutRoom.add(operation);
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
      if (!isRefused || sinceUs === undefined || !hadRoom(key, sinceUs)) return null;
      return `a write of "${key}" was refused because there was no room, although its owners held the key`;
    },
  };
}
