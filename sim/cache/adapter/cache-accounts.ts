/** Converts a cache's counters and resource levels into the tallies and gauges that the simulator checks. */
import type { Cache } from "../../../src/index.ts";
import type { ServerCounts } from "../../../src/server/host.ts";
import { createConfiguredPlacement } from "../../../src/replication/membership/placement.ts";
import { namedKeyOf } from "../../../src/base/key-names.ts";
import type { Gauge, Tally } from "../../engine/contract/counter-log.ts";
import {
  type Operation,
  readsInsteadOfComparing,
  NOT_SUPPORTED_ERROR,
} from "../../engine/contract/history.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineTimers } from "../../engine/world/clocks/machine-clock.ts";
import type { Holdings } from "../monitors/holdings.ts";
import { evicts, type IdleAllowance, refuses } from "./cache-settings.ts";
import { corrupts, hasFault, mayChangeEpoch } from "./uses.ts";
import { planOperationCount } from "../../engine/plan/arrivals.ts";

/** The error with which a node rejects requests until it has read its disk. */
export const STARTING = "starting";
/** Errors that a node returns without counting the operation. */
const UNCOUNTED: ReadonlySet<string | null> = new Set([STARTING, "stopped"]);

const isSuccess = ({ result }: Operation): boolean => result === "ok";
const isFailure = ({ result, error }: Operation): boolean => result !== "ok" && !UNCOUNTED.has(error ?? null);

/**
 * The operations that may count as reads. `compareAndSet` is among them, because a client that knows no
 * version only looks the key up.
 */
const READS = ["get", "compareAndSet", "getOrLoad"] as const;
const WRITES = ["set", "delete", "touch", "compareAndSet"] as const;

const ASKED = [...new Set([...READS, ...WRITES])];
/** The write operations, as the audit log names them. */
const WRITTEN = ["set", "delete", "touch", "compare_and_set", "update"];
/** For each kind of operation, the audit log events that mark its end. */
const TIMED = {
  get: ["cache.get.hit", "cache.get.miss", "cache.get.error"],
  set: ["cache.set.completed", "cache.set.error"],
  delete: ["cache.delete.completed", "cache.delete.error"],
  touch: ["cache.touch.completed", "cache.touch.error"],
  compareAndSet: ["cache.compare_and_set.completed", "cache.compare_and_set.error"],
  update: ["cache.update.completed", "cache.update.error"],
} as const;
/** The failure kinds that also appear as the errors of client operations. */
const ERROR_KINDS = ["unavailable", "indeterminate", "store-full"] as const;

function isRead(operation: Operation): boolean {
  return operation.kind === "get" || readsInsteadOfComparing(operation);
}

/**
 * Whether a read was a hit. For a load this can be unknown, since the value may come from the cache or from
 * another client's loader.
 */
function foundSomething(read: Operation): boolean | "perhaps" {
  const { kind, value, effect, found = null } = read;
  if (kind === "getOrLoad") return effect === "wrote" ? false : "perhaps";
  return isRead(read) && isSuccess(read) && (kind === "get" ? value : found) !== null;
}

function foundNothing(read: Operation): boolean | "perhaps" {
  if (read.kind === "getOrLoad") return read.effect === "wrote" ? true : "perhaps";
  return isRead(read) && isSuccess(read) && foundSomething(read) === false;
}

function failedToRead(read: Operation): boolean | "perhaps" {
  if (read.kind === "getOrLoad") return read.effect === "wrote" ? false : "perhaps";
  return isRead(read) && isFailure(read);
}

function hasWritten(write: Operation): boolean {
  const isSwap = write.kind === "compareAndSet";
  return !isRead(write) && isSuccess(write) && (!isSwap || write.effect === "wrote");
}

function failedToWrite(write: Operation): boolean {
  return !isRead(write) && isFailure(write) && write.error !== NOT_SUPPORTED_ERROR;
}

export function talliesOf(cache: Cache): Tally[] {
  const { near, loading, disk, failover, failuresByKind, latencies, ...stats } = cache.getStats();
  const tallies: Tally[] = [
    { name: "hits", count: stats.hits, entries: ["cache.get.hit"] },
    {
      name: "hits near and far",
      count: stats.hits + (near?.hits ?? 0),
      answers: { kinds: READS, counts: foundSomething },
    },
    {
      name: "misses",
      count: stats.misses,
      entries: ["cache.get.miss"],
      answers: { kinds: READS, counts: foundNothing },
    },
    {
      name: "reads that failed",
      count: stats.getErrors,
      entries: ["cache.get.error"],
      answers: { kinds: READS, counts: failedToRead },
    },
    {
      name: "writes and conflicts",
      count: stats.writes + (stats.conflicts ?? 0),
      entries: WRITTEN.map((write) => `cache.${write}.completed`),
    },
    { name: "writes", count: stats.writes, answers: { kinds: WRITES, counts: hasWritten } },
    {
      name: "writes that failed",
      count: stats.writeErrors,
      entries: WRITTEN.map((write) => `cache.${write}.error`),
      answers: { kinds: WRITES, counts: failedToWrite },
    },
    { name: "records that expired", count: stats.expirations, entries: ["cache.cleanup.completed"] },
    { name: "errors of the policy", count: stats.policyErrors ?? 0, entries: ["cache.policy.error"] },
  ];
  for (const [kind, entries] of Object.entries(TIMED)) {
    const { count } = latencies[kind as keyof typeof TIMED] ?? { count: 0 };
    tallies.push({ name: `durations of "${kind}"`, count, entries });
  }
  for (const kind of ERROR_KINDS) {
    // A failed load may or may not be counted, because its error does not show whether one of its reads or
    // writes failed.
    const counts = ({ kind: asked, error }: Operation): boolean | "perhaps" =>
      asked === "getOrLoad" ? "perhaps" : error === kind;
    const count = failuresByKind[kind] ?? 0;
    tallies.push({ name: `failures that are "${kind}"`, count, answers: { kinds: ASKED, counts } });
  }
  // Each row pairs a counter with the audit log event that it counts. An absent counter is treated as 0, so
  // its event must then not appear in the log.
  const counts: readonly [string, number | undefined, string][] = [
    ["loads", loading?.loads, "cache.load.completed"],
    ["shed loads", loading?.shed, "cache.load.shed"],
    ["failures of the disk", disk?.failures, "cache.disk.error"],
    ["rewrites of the log", disk?.rewrites, "cache.disk.rewritten"],
    ["keys taken over", failover?.takeovers, "cache.failover.completed"],
    ["keys given up", failover?.deposed, "cache.failover.deposed"],
  ];
  for (const [name, count = 0, entry] of counts) tallies.push({ name, count, entries: [entry] });
  return tallies;
}

/**
 * Returns the node's counters without the rules that compare them with client responses. Use this if clients
 * make extra calls that the history does not record.
 */
export function talliesWithoutAnswers(cache: Cache): Tally[] {
  return talliesOf(cache).map(({ answers: _answers, ...tally }) => tally);
}

/**
 * The server merges commands that wait for the same key into one operation, so only its own counters match
 * the clients' responses.
 */
export function talliesOfServer({ hits, misses }: Pick<ServerCounts, "hits" | "misses">): Tally[] {
  return [
    { name: "hits of GET", count: hits, answers: { kinds: ["get"], counts: foundSomething } },
    { name: "misses of GET", count: misses, answers: { kinds: ["get"], counts: foundNothing } },
  ];
}

/**
 * How many background requests a node may have open: a fixed number, plus a number for each node in the
 * cluster. The second part is for the change feed, in which nodes poll each other.
 */
const REQUESTS = { ofAll: 3, ofEach: 1 };
/**
 * How many timers an idle node may have: a fixed number, plus two for each node, since a change feed poll has
 * a timer at both ends. The fixed number covers five background tasks, near copy renewal, a cluster's
 * pings, DNS lookups and maintenance, and three tasks that free what deleted tags and namespaces leave.
 */
const TIMERS = { ofAll: 12, ofEach: 2 };

export function leftoversOf(
  cache: Cache,
  holdings: Holdings,
  timers: MachineTimers,
  {
    forgetsSoon,
    replication,
    fillsDisks,
    addresses = [],
    countsBackgroundWork = true,
    awaitsCatchUp = true,
    nodeCountMax = Infinity,
  }: IdleAllowance,
): Gauge[] {
  const stats = cache.getStats();
  const nodeCount = Math.min(stats.nodeCount, nodeCountMax);
  const maxOf = ({ ofAll, ofEach }: typeof REQUESTS): number => ofAll + ofEach * nodeCount;
  const calledCount = addresses.filter(
    (name) => !cache.members().members.some(({ id }) => id === name),
  ).length;
  const backgroundWork = [
    { name: "requests without an answer", level: stats.unanswered, max: maxOf(REQUESTS) },
    // Add one more node's worth of timers, because the node also polls itself.
    { name: "timers", level: timers.count(), max: maxOf(TIMERS) + TIMERS.ofEach + calledCount },
  ];
  return [
    ...(countsBackgroundWork ? backgroundWork : []),
    { name: "nodes last heard of at no time of day", level: heardAtNoTime(cache), max: 0 },
    {
      name: "restarts after which it has not caught up",
      level: awaitsCatchUp && isBehind(cache) ? 1 : 0,
      max: 0,
    },
    ...(fillsDisks
      ? []
      : [{ name: "writes that a full disk refused", level: stats.disk?.refused ?? 0, max: 0 }]),
    ...(forgetsSoon ? [{ name: "deleted records", level: deletedIn(cache), max: 0 }] : []),
    ...(replication === null
      ? []
      : [{ name: "records of keys that others own", level: othersIn(cache, replication), max: 0 }]),
    ...holdings.gauges(nodeCount),
  ];
}

/** A protocol may keep a few timers or requests for each peer, such as a heartbeat, a timeout and a retry. */
const HELD_PER_MACHINE_MAX = 3;

/**
 * The leak check for a policy whose background work is unknown. When idle, its timers and open requests may
 * grow with the cluster size and the stored records, but not with the number of finished operations.
 */
export function growthOf(
  cache: Cache,
  { cluster }: Pick<Plan, "cluster">,
  timers: { readonly count: number; readonly startCount: number },
): Gauge[] {
  const max = HELD_PER_MACHINE_MAX * cluster.machines.length + cache.getStateSnapshot().records.size;
  return [
    { name: "requests without an answer", level: cache.getStats().unanswered, max },
    { name: "timers", level: timers.count, max: timers.startCount + max },
  ];
}

/** Whether the node is still catching up, and so does not vote on some keys. */
function isBehind(cache: Cache): boolean {
  return !cache.getStateSnapshot().catchUp.isDone;
}

/**
 * Counts the matching values. Immutable.js's own `count` builds a lazy sequence first, which is several times
 * slower.
 */
export function countIn<Value>(
  map: { forEach(visit: (value: Value) => void): unknown },
  counts: (value: Value) => boolean,
): number {
  let count = 0;
  map.forEach((value) => {
    if (counts(value)) count++;
  });
  return count;
}

/** A wall-clock time in 2001, earlier than any simulated machine's clock. */
const EARLIEST_MS = 1e12;

/**
 * Counts peers whose health timestamps are so small that they must come from the monotonic clock. Operators
 * must be shown wall-clock times, not the time since boot.
 */
function heardAtNoTime(cache: Cache): number {
  return countIn(
    cache.getStateSnapshot().nodes,
    ({ lastSeenMs, lastErrorMs }) => Math.min(lastSeenMs ?? Infinity, lastErrorMs ?? Infinity) < EARLIEST_MS,
  );
}

/**
 * Counts the node's tombstones, except the permanent ones that record a cleared namespace or a deleted tag.
 */
function deletedIn(cache: Cache): number {
  const records = [...cache.getStateSnapshot().records.values()];
  return records.filter(({ key, value }) => value === null && namedKeyOf(key) !== null).length;
}

/**
 * Counts records of keys that the node does not own, which no peer would ever purge. They are allowed during
 * a membership change.
 */
function othersIn(cache: Cache, replication: number): number {
  const { records, membership } = cache.getStateSnapshot();
  const { members, previous } = membership.configuration;
  if (previous !== null) return 0;
  const placement = createConfiguredPlacement(
    membership.configuration,
    Math.min(replication, members.length),
  );
  let count = 0;
  for (const { key } of records.values()) if (!placement.ownersOf(key).includes(cache.self)) count++;
  return count;
}

/** An allowance for repeated writes, since a write is redone when its primary changes. */
const WRITES_PER_OPERATION_MAX = 10;

/** The frame rejection reasons that mean a frame was malformed, regardless of its sender or timing. */
export const UNREADABLE = ["truncated", "too-large", "version", "type", "checksum", "malformed"] as const;

/** Counts the frames that the node could not decode, unless corruption or mixed releases explain them. */
function unreadIn({ rejectedFrames }: Stats, plan: Pick<Plan, "faults" | "network" | "releases">): number {
  const count = UNREADABLE.reduce((sum, why) => sum + (rejectedFrames[why] ?? 0), 0);
  return count > 0 && plan.releases === undefined && !corrupts(plan) ? count : 0;
}

/**
 * Counts disk failures that no injected sync failure explains. A full or slow disk, or a power loss, does not
 * count as a failure.
 */
function diskFailuresIn({ disk }: Stats, { faults }: Pick<Plan, "faults">): number {
  const count = disk?.failures ?? 0;
  return count === 0 || hasFault({ faults }, "sync-failure") ? 0 : count;
}

/**
 * Whether the node is too full for the write with which the simulator checks progress. That write is a delete
 * if full nodes reject new values, and otherwise a set.
 */
export function isFull(cache: Cache, plan: Pick<Plan, "thresholds" | "protocol">): boolean {
  const { recordsMax, stubsMax = 0 } = plan.thresholds ?? {};
  if (recordsMax === undefined) return false;
  // A full node has spare capacity for tombstones. The "groups" protocol cannot use that capacity, because it
  // deletes by writing a value.
  const share = refuses(plan) && plan.protocol !== "groups" ? RESERVE : 1;
  // The checks allow operations to fail on a full node, so count the records here instead of trusting the
  // count and limit that the node reports.
  return [...cache.getStateSnapshot().records.values()].length >= (recordsMax + stubsMax) * share;
}

/**
 * Whether the node may have copied its peers' records, which it does after a restart, a membership change or
 * a flush.
 */
export function hasTakenOverIn(cache: Cache, plan: Plan, incarnation: number): boolean {
  if (incarnation > 1) return true;
  return mayChangeEpoch(plan) && cache.getStateSnapshot().membership.configuration.epoch > 1;
}

/**
 * Returns the node's usage of each limit. A limit set by the plan applies even if the node reports a higher
 * one.
 * @param overdueMs tombstones that ended by this time do not count, since a full replica must store them
 * before they can be purged
 */
export function usageOf(
  cache: Cache,
  plan: Pick<Plan, "thresholds" | "cluster">,
  hasTakenOver: boolean,
  overdueMs?: number,
): Gauge[] {
  const holderCount = hasTakenOver ? plan.cluster.machines.length : 1;
  const { recordsMax, stubsMax = 0, bytesMax, hintsMax } = plan.thresholds ?? {};
  const planned: Partial<Record<keyof typeof NAMES, number | undefined>> = {
    records: recordsMax && recordsMax + stubsMax,
    values: recordsMax,
    bytes: bytesMax,
    hints: hintsMax,
  };
  return cache.getUsage().map(({ what, level, max: reportedMax }) => {
    const max = Math.min(reportedMax, planned[what] ?? Infinity);
    // A node that evicts may also exceed its record limit, because it keeps spare capacity for tombstones.
    const mayBeFull = refuses(plan) || (evicts(plan) && what === "records");
    const bound = mayBeFull ? boundWhereFull(what, max, holderCount) : max;
    const exempt = what === "records" && level > bound ? countTombstones(cache, overdueMs) : 0;
    return { name: NAMES[what], level: level - exempt, max: bound };
  });
}

function countTombstones(cache: Cache, endMs: number | undefined): number {
  if (endMs === undefined) return 0;
  const records = [...cache.getStateSnapshot().records.values()];
  return records.filter(({ value, expireAtMs }) => value === null && expireAtMs <= endMs).length;
}

/** The parameters are those of `usageOf`. */
export function gaugesOf(cache: Cache, plan: Plan, hasTakenOver = false, overdueMs?: number): Gauge[] {
  const stats = cache.getStats();
  const { failover } = stats;
  const usage = usageOf(cache, plan, hasTakenOver, overdueMs);
  const unread = { name: "messages that it could not read", level: unreadIn(stats, plan), max: 0 };
  // Every failure must have one of the cache's error codes.
  const unexpected = { name: "unexpected failures", level: stats.failuresByKind.unexpected ?? 0, max: 0 };
  const longest = {
    name: "milliseconds of the longest operation",
    level: longestIn(stats),
    max: (plan.phases.endMs + (plan.progress?.limitMs ?? 0)) * FAST,
  };
  const broken = { name: "failures of a disk that works", level: diskFailuresIn(stats, plan), max: 0 };
  const gauges = [...usage, unread, unexpected, longest, broken];
  // Skip the check of lost writes if there are no failover statistics, or if an application makes the writes.
  // The plan does not list those, so their number has no known bound.
  if (failover === undefined || plan.application !== undefined) return gauges;
  // A node cannot lose more writes than clients have made.
  const max = planOperationCount(plan) * WRITES_PER_OPERATION_MAX;
  return [...gauges, { name: "writes lost in failovers", level: failover.writesLost, max }];
}

/** An upper bound on how fast a drifting clock can run, as a factor. */
const FAST = 2;

function longestIn({ latencies }: Stats): number {
  let longestMs = 0;
  for (const kind in latencies)
    longestMs = Math.max(longestMs, latencies[kind as keyof typeof latencies]?.maxMs ?? 0);
  return longestMs;
}

/**
 * The factor by which a full node may exceed its limit, to store deletions and records that its peers already
 * hold.
 */
const RESERVE = 1.5;
/**
 * The most by which a node's last accepted record can exceed the byte limit: a key plus the longest value
 * that clients write.
 */
const LAST_BYTES = 20;

function boundWhereFull(what: keyof typeof NAMES, max: number, holderCount: number): number {
  if (what === "bytes") return max * RESERVE * holderCount + LAST_BYTES;
  // Round up, because a node accepts another record as long as it is below `max * RESERVE`, which may be a
  // fraction.
  return what === "records" ? Math.ceil(max * RESERVE) * holderCount : max;
}

const NAMES = {
  records: "records",
  values: "records with a value",
  bytes: "bytes",
  journalEntries: "journal entries",
  hints: "hints",
  nearCopies: "near copies",
} as const;

type Stats = ReturnType<Cache["getStats"]>;
