import type { Clock } from "@phyxius/clock";
import type { Store } from "../../storage/store/store.ts";
import type { EvictionLog } from "../../storage/wal/eviction-log.ts";
import type { Votes } from "../../base/votes.ts";
import type { CatchUpWatch } from "../quorum/catch-up.ts";
import type { Hooks } from "../../base/hooks.ts";
import type { Incarnations } from "../membership/incarnations.ts";
import type { CacheRecord } from "../../base/record.ts";
import type { Rpc } from "../../wire/transport/rpc.ts";
import type { CacheState } from "../../base/state.ts";
import type { Steps } from "../../base/steps.ts";
import type { SharedRecords } from "../quorum/shared-records.ts";
import type { SharedTrees } from "../quorum/shared-trees.ts";

/** What both ends of a pull or a comparison work with. */
export interface PullHost {
  readonly rpc: Rpc;
  /** Hands records to the store; calls back, perhaps later, whether it could keep them all. */
  readonly takeOver: (records: readonly CacheRecord[], done: (isWhole: boolean) => void) => void;
  readonly incarnations: Incarnations;
  readonly catchUp: CatchUpWatch;
  /** The configuration in which this node is. */
  readonly epoch: () => number;
  /** What binds this node as a voter on the next configuration. */
  readonly votes: () => Votes;
  /** The other nodes in its configuration. */
  readonly others: () => readonly string[];
  /** Reading these does not count as a use, as reading the store does. */
  readonly records: () => CacheState["records"];
  readonly shared: SharedRecords;
  readonly trees: SharedTrees;
  readonly steps: Steps;
  readonly store: Store;
  /** Only with eviction and a write-ahead log. */
  readonly evictions?: EvictionLog | undefined;
  /** The highest counter that this node has promised not to vote for; 0 for none. */
  readonly promised: () => number;
  /** Called with how many records a peer has just fetched. */
  readonly onFetched?: (count: number) => void;
  readonly hooks: Hooks;
  readonly clock: Clock;
}

/** What a record takes besides its key and value, roughly. */
export const RECORD_CHARACTERS = 64;
