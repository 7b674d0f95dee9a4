import type { Atom } from "@phyxius/atom";
import { hashText } from "../../base/hash.ts";
import { type Hooks, sizeOf } from "../../base/hooks.ts";
import type { CacheRecord } from "../../base/record.ts";
import { type CacheState, recordsOf } from "../../base/state.ts";
import type { Steps } from "../../base/steps.ts";
import { type NoteChanges, RecordIndex, type Sums } from "../../storage/store/record-index.ts";
import type { Membership } from "../membership/membership.ts";
import { MerkleTree, ROOT } from "./merkle.ts";

/** For each peer, a Merkle tree over this node's records of the keys that both own. */
export interface SharedTrees {
  /** Returns the tree for the peer, or null while the trees of a large store are being built. */
  with(peer: string): MerkleTree | null;
  readonly note: NoteChanges;
}

interface Trees extends Sums {
  with(peer: string): MerkleTree;
}

/**
 * The tree depth for a large store, which gives 65,536 leaves. A store that is filled in hash order needs
 * this many early on, because some hash ranges are dense long before it is full.
 */
const LARGE_DEPTH = 4;

/**
 * The trees are built on first use and after each membership change. In between, they are updated
 * incrementally.
 */
export function createSharedTrees(
  self: string,
  state: Atom<CacheState>,
  membership: Pick<Membership, "ownerSetOf" | "epoch" | "commonOwners">,
  steps: Steps,
  hooks: Pick<Hooks, "sizes" | "holds"> = {},
): SharedTrees {
  const leafMax = sizeOf(hooks, "recordsPerLeaf");
  const index = new RecordIndex(state, steps, createTrees);
  let { epoch } = membership;
  let depth = 0;

  function depthFor(size: number): number {
    return size > steps.recordsMax / 2 ? LARGE_DEPTH : size > leafMax ? 1 : 0;
  }

  function createTrees(): Trees {
    const byPeer = new Map<string, MerkleTree>();
    const records = () => recordsOf(state);
    const { commonOwners } = membership;
    // If all members own every key, one tree serves all peers.
    const common = commonOwners?.includes(self) === true ? new MerkleTree(depth, records) : null;

    function treeOf(peer: string): MerkleTree {
      if (common !== null && commonOwners?.includes(peer) === true) return common;
      const tree =
        byPeer.get(peer) ?? new MerkleTree(depth, records, (key) => isShared(membership, key, self, peer));
      byPeer.set(peer, tree);
      return tree;
    }

    return {
      with: treeOf,
      replace(before, after, hash) {
        if (commonOwners !== null) return common?.replace(before, after, hash);
        const replicas = membership.ownerSetOf(((after ?? before) as CacheRecord).key);
        if (!replicas.includes(self)) return;
        for (const replica of replicas) if (replica !== self) treeOf(replica).replace(before, after, hash);
      },
    };
  }

  hooks.holds?.("comparisons that would miss a difference", () => {
    const trees = membership.epoch === epoch ? index.peek() : null;
    if (trees === null) return 0;
    const rebuilt = createTrees();
    for (const record of recordsOf(state).observed().values())
      rebuilt.replace(undefined, record, hashText(record.key));
    const peers = [...state.deref().nodes.keys()];
    return peers.filter((peer) => !isSame(trees.with(peer), rebuilt.with(peer))).length;
  });

  function current(): Trees | null {
    const needed = depthFor(state.deref().records.size);
    if (membership.epoch !== epoch || needed > depth) {
      ({ epoch } = membership);
      depth = needed;
      index.discard();
    }
    return index.get();
  }

  return {
    with: (peer) => current()?.with(peer) ?? null,
    note(changes, before, after) {
      // A tree of depth 0 has a single leaf. Recomputing it in each repair round is cheaper than updating it
      // on every write.
      if (depth === 0 || membership.epoch !== epoch) index.discard();
      else index.note(changes, before, after);
      // Once the store is large enough to need deep trees, build them right away, while that is still quick
      // enough to do without yielding.
      if (depthFor(after.size) === LARGE_DEPTH && state.deref().nodes.size > 0) current();
    },
  };
}

export function isShared(
  placement: Pick<Membership, "ownerSetOf" | "commonOwners">,
  key: string,
  one: string,
  other: string,
): boolean {
  const replicas = placement.commonOwners ?? placement.ownerSetOf(key);
  return replicas.includes(one) && replicas.includes(other);
}

function isSame(one: MerkleTree, other: MerkleTree): boolean {
  return one.digestAt(ROOT) === other.digestAt(ROOT) && one.countAt(ROOT) === other.countAt(ROOT);
}
