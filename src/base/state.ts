import { Map, OrderedMap } from "immutable";
import { NO_VOTES, type Votes } from "./votes.ts";
import type { Configuration } from "./configuration.ts";
import type { CacheRecord } from "./record.ts";
import type { KnownIncarnation } from "./messages.ts";
import { hitRateOf, NO_STATISTICS, type Statistics, type StatisticsReport } from "./observe/statistics.ts";
import { RecordMap } from "./records/record-map.ts";
import type { Atom } from "@phyxius/atom";

export type NodeStatus = "healthy" | "degraded" | "unhealthy";

/** What a node knows of one peer. Times are milliseconds; `Seen` and `Error` times are of the wall. */
export interface NodeInfo {
  readonly id: string;
  readonly status: NodeStatus;
  /** It is taken to be gone. */
  readonly isSuspected: boolean;
  readonly consecutiveErrors: number;
  readonly consecutiveAnswers: number;
  readonly lastLatencyMs: number;
  /** Undefined until it was measured once. */
  readonly avgLatencyMs: number | undefined;
  readonly lastSeenMs: number | null;
  readonly lastError: string | null;
  readonly lastErrorMs: number | null;
}

/** All that a peer held of what both own was taken over. */
export interface Pulled {
  /** The incarnation of the peer that gave it. */
  readonly incarnation: number;
  /** From whom that peer itself still missed something. */
  readonly missing: readonly string[];
  /** Which restarts that peer knew of when it gave. */
  readonly known: readonly KnownIncarnation[];
  /** It held nothing that both own, and this node held nothing either. */
  readonly hadNothing?: true;
}

/** How far a node that came back with an empty memory has got. */
export interface CatchUp {
  /** True once it may vote on every key. */
  readonly isDone: boolean;
  /** By peer. */
  readonly pulledFrom: Map<string, Pulled>;
}

/** Who belongs to the cluster, as far as this node knows. */
export interface MembershipState {
  readonly configuration: Configuration;
  /** What binds this node as a voter on the next one. */
  readonly votes: Votes;
}

/**
 * All that a cache node keeps, as one immutable value in one atom: taking a snapshot costs nothing, and nobody
 * ever sees half a change.
 */
export interface CacheState {
  readonly records: Map<string, CacheRecord>;
  /** The highest counter of a version that was dropped when its time was over; 0 for none. */
  readonly forgotten: number;
  /** The highest counter that the node may have promised, or voted for, and remembers of no single key; 0 for none. */
  readonly promisedUpTo: number;
  /** In the order in which the transport lists them. */
  readonly nodes: OrderedMap<string, NodeInfo>;
  /** The latest known incarnation of every node that is known to have restarted, this one too. */
  readonly incarnations: Map<string, number>;
  readonly catchUp: CatchUp;
  readonly membership: MembershipState;
  readonly replicationFactor: number;
  readonly stats: Statistics;
}

/** A state of its own to change. Written out: a spread costs several times as much, and every operation makes some. */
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

/** The state with some parts replaced. A spread would give it another hidden class, and slow down all code that reads states. */
export function withParts(state: CacheState, parts: Partial<CacheState>): CacheState {
  return Object.assign(copyOf(state), parts);
}

/** The records as they are now. A policy may have put another kind of map into the state, which this converts. */
export function recordsOf(state: Atom<CacheState>): RecordMap {
  const current = state.deref();
  const records = RecordMap.from(current.records);
  if (records !== current.records) state.reset(withParts(current, { records }));
  return records;
}

/** What the initial state depends on, besides the names of the nodes. */
export interface InitialStateOptions {
  readonly incarnation: number;
  /** An earlier incarnation of this node stored what others may count on. */
  readonly mustCatchUp: boolean;
  readonly replication: number;
  /** The one that the cluster started with. */
  readonly configuration: Configuration;
}

/** What an earlier incarnation left. */
export interface Recovered {
  readonly records: Map<string, CacheRecord>;
  readonly forgotten: number;
  readonly promisedUpTo: number;
  /** Which nodes it knew to have restarted. */
  readonly known: readonly KnownIncarnation[];
  /** Null if it is that of the options. */
  readonly membership: MembershipState | null;
}

const NOTHING_RECOVERED: Recovered = {
  records: Map(),
  forgotten: 0,
  promisedUpTo: 0,
  known: [],
  membership: null,
};

/** Of whom nothing was heard. */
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
    records: RecordMap.from(records),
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

/** O(peers). Hits of near copies are counted elsewhere. Written out, for the same reason as {@link copyOf}. */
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
