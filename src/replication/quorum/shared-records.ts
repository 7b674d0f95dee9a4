import type { Atom } from "@phyxius/atom";
import type { CacheRecord } from "../../base/record.ts";
import { type CacheState, recordsOf } from "../../base/state.ts";
import type { Membership } from "../membership/membership.ts";
import { isShared } from "./shared-trees.ts";

export interface SharedRecords {
  /** Whether the store has too many records to sort them in one step. */
  isLarge(): boolean;
  /** Returns the shared records with keys after `after`, ordered by UTF-16 code units. */
  inOrder(peer: string, after?: string | null): Iterable<CacheRecord>;
  /**
   * Returns one record that both this node and the peer replicate, or an empty list if a short search finds
   * none.
   */
  sample(peer: string): readonly CacheRecord[];
}

/**
 * Lists the records that this node shares with a peer, for that peer to pull page by page. A small store is
 * sorted again for each page. A large store is pulled in key order only by peers on an earlier release. It is
 * then sorted once per pull, in one long step, because a pull need not include keys added after it began.
 */
export function createSharedRecords(
  self: string,
  state: Atom<CacheState>,
  placement: Pick<Membership, "ownerSetOf" | "commonOwners" | "epoch">,
  recordsMax: number,
): SharedRecords {
  const sorted = new Map<string, readonly string[]>();
  let { epoch } = placement;
  const isLarge = (): boolean => state.deref().records.size > recordsMax;

  function sortedKeys(peer: string): readonly string[] {
    const keys: string[] = [];
    for (const { key } of recordsOf(state).values()) if (isShared(placement, key, self, peer)) keys.push(key);
    return keys.sort();
  }

  return {
    isLarge,
    inOrder(peer, after = null) {
      if (placement.epoch !== epoch || !isLarge()) sorted.clear();
      ({ epoch } = placement);
      const keys = (after === null ? undefined : sorted.get(peer)) ?? sortedKeys(peer);
      if (isLarge()) sorted.set(peer, keys);
      return recordsFrom(state, keys, after === null ? 0 : placeAfter(keys, after), () =>
        sorted.delete(peer),
      );
    },
    sample(peer) {
      // Each pull starts by requesting a sample record, so discard the previous pull's key list.
      sorted.delete(peer);
      const found = recordsOf(state)
        .page({}, recordsMax)
        .records.find(({ key }) => isShared(placement, key, self, peer));
      return found === undefined ? [] : [found];
    },
  };
}

function* recordsFrom(
  state: Atom<CacheState>,
  keys: readonly string[],
  first: number,
  onEnd: () => void,
): Generator<CacheRecord> {
  for (let place = first; place < keys.length; place++) {
    const record = state.deref().records.get(keys[place] as string);
    if (record !== undefined) yield record;
  }
  onEnd();
}

function placeAfter(keys: readonly string[], key: string): number {
  let [low, high] = [0, keys.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((keys[middle] as string) <= key) low = middle + 1;
    else high = middle;
  }
  return low;
}
