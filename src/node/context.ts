/** The inputs that all parts of a node share, and the dependency cycles between those parts. */
import type { Atom } from "@phyxius/atom";
import type { Clock } from "@phyxius/clock";
import { Late } from "../base/late.ts";
import type { FrequentCounts } from "../base/observe/counting.ts";
import type { CacheRecord } from "../base/record.ts";
import type { CacheState } from "../base/state.ts";
import type { Policy, PolicyNode } from "../policies/policy.ts";
import type { Arrival } from "../replication/membership/arrival.ts";
import type { ChangeLog } from "../replication/near/change-log.ts";
import type { WriteAhead } from "../replication/write-ahead.ts";
import type { SimulationHooks } from "../storage/simulation-hooks.ts";
import type { TtlClock } from "../storage/ttl/ttl-clock.ts";
import type { RecordLog } from "../storage/wal/record-log.ts";
import type { Rpc } from "../wire/transport/rpc.ts";
import type { Audit } from "./audit.ts";
import type { CacheOptions } from "./cache-options.ts";
import type { RequestDispatcher } from "./dispatch.ts";
import type { NodeParts } from "./parts.ts";
import type { ResolvedOptions } from "./resolve-options.ts";

export interface NodeContext {
  readonly options: CacheOptions;
  readonly resolved: ResolvedOptions;
  readonly parts: NodeParts;
  readonly clock: Clock;
  readonly policy: Policy;
  readonly hooks: SimulationHooks;
  /** The write-ahead log, or null if the node keeps everything in memory. */
  readonly log: RecordLog | null;
  readonly state: Atom<CacheState>;
  /** Counts hits, misses and writes, and adds them to `state` only when they are read. */
  readonly counters: FrequentCounts;
  readonly audit: Audit;
  readonly ttl: TtlClock;
  /** Recently changed keys, for `followChanges`. */
  readonly changes: ChangeLog;
  readonly cycles: Cycles;
}

export type RecordListener = (before: CacheRecord | undefined, after: CacheRecord | undefined) => void;

/** Late bindings for the parts that are called by a part created before them. `createNode` binds them all. */
export class Cycles {
  /** RPC passes requests to handlers, which send delayed responses and invalidations through RPC. */
  readonly rpc = new Late<Rpc>("RPC endpoint");
  /** If the wall clock is set back, the TTL clock must also correct the records that are waiting for the disk. */
  readonly writeAhead = new Late<WriteAhead | null>("write-ahead log", null);
  /** The store notifies listeners, which read the store. */
  readonly onRecordChange = new Late<RecordListener>("store listener");
  /** A part that detects a broken invariant stops all parts. */
  readonly stop = new Late<() => Promise<void>>("stop function");
  /** The write-ahead log and catch-up consult the policy, which is built on both. */
  readonly policyNode = new Late<PolicyNode>("policy");
  /** A request that needs this node's vote triggers the join protocol, which sends requests itself. */
  readonly arrival = new Late<Arrival>("join protocol");
  /** Messaging delivers requests to the policy and the other protocols, which are built on messaging. */
  readonly dispatch = new Late<RequestDispatcher>("request dispatcher");
}
