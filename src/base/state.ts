import { Map, OrderedMap } from "immutable";
import { NO_VOTES, type Votes } from "./votes.ts";
import type { Configuration } from "./configuration.ts";
import type { CacheRecord } from "./record.ts";
import type { KnownIncarnation } from "./messages.ts";
import { hitRateOf, NO_STATISTICS, type Statistics, type StatisticsReport } from "./observe/statistics.ts";
import { RecordMap } from "./records/record-map.ts";
import type { Atom } from "@phyxius/atom";

export type NodeStatus = "healthy" | "degraded" | "unhealthy";

/**
 * What a node knows of one peer. Times are in milliseconds, and `lastSeenMs` and `lastErrorMs` are wall
 * times.
 */
export interface NodeInfo {
  readonly id: string;
  readonly status: NodeStatus;
  /** True if the peer is suspected to be down. */
  readonly isSuspected: boolean;
  readonly consecutiveErrors: number;
  readonly consecutiveAnswers: number;
  readonly lastLatencyMs: number;
  /** Undefined until the latency has been measured. */
  readonly avgLatencyMs: number | undefined;
  readonly lastSeenMs: number | null;
  readonly lastError: string | null;
  readonly lastErrorMs: number | null;
}

/** The result of copying (pulling) from one peer all keys that both nodes replicate. */
export interface Pulled {
  /** The peer's incarnation during the pull. */
  readonly incarnation: number;
  /** The nodes that the peer itself still had to catch up with. */
  readonly missing: readonly string[];
  /** The node restarts that the peer knew of when this node pulled its records. */
  readonly known: readonly KnownIncarnation[];
  /** True if neither this node nor the peer had a record for any key that both replicate. */
  readonly hadNothing?: true;
}

/** The catch-up progress of a node that restarted with empty memory. */
export interface CatchUp {
  /** True once the node may vote on every key. */
  readonly isDone: boolean;
  /** The completed pull from each peer. */
  readonly pulledFrom: Map<string, Pulled>;
}

/** The cluster membership, as far as this node knows. */
export interface MembershipState {
  readonly configuration: Configuration;
  /** This node's votes on the next configuration. */
  readonly votes: Votes;
}

/**
 * The whole state of a cache node, as one immutable value in an atom. Snapshots are free, and never show a
 * partial change.
 */
export interface CacheState {
  readonly records: Map<string, CacheRecord>;
  /** The highest version counter of any record that was garbage collected, or 0. */
  readonly forgotten: number;
  /** An upper bound on the Paxos promises and votes that the node no longer tracks per key, or 0. */
  readonly promisedUpTo: number;
  /** The peers, in the transport's order. */
  readonly nodes: OrderedMap<string, NodeInfo>;
  /** The latest incarnation of every node that is known to have restarted, including this one. */
  readonly incarnations: Map<string, number>;
  readonly catchUp: CatchUp;
  readonly membership: MembershipState;
  readonly replicationFactor: number;
  readonly stats: Statistics;
}

/**
 * Returns a mutable copy. The fields are listed because a spread is several times slower, and every operation
 * makes copies.
 */
export function copyOf(state: CacheState): { -readonly [Field in keyof CacheState]: CacheState[Field] } {
  return {
    records: state.records,
    forgotten: state.forgotten,
    promisedUpTo: state.promisedUpTo,
    nodes: state.nodes,
    incarnations: state.incarnations,
    catchUp: state.catchUp,
    membership: state.membership,
    replicationFactor: state.replicationFactor,
    stats: state.stats,
  };
}

/**
 * The state with some parts replaced. A spread would give it another hidden class, and slow down all code
 * that reads states.
 */
export function withParts(state: CacheState, parts: Partial<CacheState>): CacheState {
  return Object.assign(copyOf(state), parts);
}

/**
 * The records as they are now. A policy may have put another kind of map into the state, which this converts.
 */
export function recordsOf(state: Atom<CacheState>): RecordMap {
  const current = state.deref();
  if (RecordMap.is(current.records)) return current.records;
  const records = RecordMap.of(current.records.values(), setBackTotalsMs.get(state));
  state.reset(withParts(current, { records }));
  return records;
}

/** The last total of `noteSetBack`, for a map that a policy puts into the state later. */
const setBackTotalsMs = new WeakMap<Atom<CacheState>, number>();

/** Makes the records that are stored from now on note that the wall clock was set back by this total. */
export function noteSetBack(state: Atom<CacheState>, totalMs: number): void {
  recordsOf(state).noteSetBack(totalMs);
  setBackTotalsMs.set(state, totalMs);
}

export interface InitialStateOptions {
  readonly incarnation: number;
  /** True if an earlier incarnation of this node may have acknowledged writes that it no longer has. */
  readonly mustCatchUp: boolean;
  readonly replication: number;
  /** The configuration that the cluster started with. */
  readonly configuration: Configuration;
}

export interface Recovered {
  readonly records: Map<string, CacheRecord>;
  readonly forgotten: number;
  readonly promisedUpTo: number;
  /** The restarts of other nodes that this node knew of before it restarted. */
  readonly known: readonly KnownIncarnation[];
  /** The recovered membership, or null if it is still the initial one from the options. */
  readonly membership: MembershipState | null;
}

const NOTHING_RECOVERED: Recovered = {
  records: Map(),
  forgotten: 0,
  promisedUpTo: 0,
  known: [],
  membership: null,
};

export function newNode(id: string): NodeInfo {
  return {
    id,
    status: "healthy",
    isSuspected: false,
    consecutiveErrors: 0,
    consecutiveAnswers: 0,
    lastLatencyMs: 0,
    avgLatencyMs: undefined,
    lastSeenMs: null,
    lastError: null,
    lastErrorMs: null,
  };
}

export function createInitialState(
  self: string,
  peers: readonly string[],
  { incarnation, mustCatchUp, replication, configuration }: InitialStateOptions,
  { records, forgotten, promisedUpTo, known, membership }: Recovered = NOTHING_RECOVERED,
): CacheState {
  const nodes = peers.map((id): [string, NodeInfo] => [id, newNode(id)]);
  const others = Map(known.map((entry) => [entry.node, entry.incarnation]));
  return {
    records: RecordMap.is(records) ? records : RecordMap.of(records.values()),
    forgotten,
    promisedUpTo,
    nodes: OrderedMap(nodes),
    incarnations: incarnation > 1 ? others.set(self, incarnation) : others,
    catchUp: { isDone: !mustCatchUp, pulledFrom: Map() },
    membership: membership ?? { configuration, votes: NO_VOTES },
    replicationFactor: replication,
    stats: NO_STATISTICS,
  };
}

/** Builds the report in O(peers). The fields are listed for speed, as in {@link copyOf}. */
export function reportStatistics(state: CacheState, nearHits: number): StatisticsReport {
  const { stats } = state;
  const report: { -readonly [Name in keyof StatisticsReport]?: StatisticsReport[Name] } = {
    hits: stats.hits,
    misses: stats.misses,
    getErrors: stats.getErrors,
    writes: stats.writes,
    writeErrors: stats.writeErrors,
    evictions: stats.evictions,
    expirations: stats.expirations,
    rejectedFrames: stats.rejectedFrames,
    journalErrors: stats.journalErrors,
  };
  if (stats.loading !== undefined) report.loading = stats.loading;
  if (stats.stampsAhead !== undefined) report.stampsAhead = stats.stampsAhead;
  if (stats.disk !== undefined) report.disk = stats.disk;
  if (stats.discards !== undefined) report.discards = stats.discards;
  if (stats.lastDiscard !== undefined) report.lastDiscard = stats.lastDiscard;
  if (stats.failover !== undefined) report.failover = stats.failover;
  if (stats.conflicts !== undefined) report.conflicts = stats.conflicts;
  if (stats.policyErrors !== undefined) report.policyErrors = stats.policyErrors;
  let healthyNodes = 0;
  state.nodes.forEach(({ status }) => {
    if (status === "healthy") healthyNodes++;
  });
  report.failures = stats.getErrors + stats.writeErrors;
  report.failuresByKind = stats.failures;
  report.hitRate = hitRateOf(stats, nearHits);
  report.cacheSize = state.records.size;
  report.nodeCount = state.nodes.size;
  report.healthyNodes = healthyNodes;
  return report as StatisticsReport;
}
