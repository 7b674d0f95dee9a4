/** The counters and levels of a cache, in the form in which the harness checks them. */
import type { Cache } from "../../../src/index.ts";
import type { ServerCounts } from "../../../src/server/host.ts";
import { createConfiguredPlacement } from "../../../src/replication/membership/placement.ts";
import { namedKeyOf } from "../../../src/base/key-names.ts";
import type { Gauge, Tally } from "../../engine/contract/accounts.ts";
import { type Operation, readsInsteadOfComparing, REFUSED } from "../../engine/contract/history.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { MachineTimers } from "../../engine/world/clocks/machine-clock.ts";
import type { Holdings } from "../monitors/holdings.ts";
import { evicts, type Keeping, refuses } from "./cache-settings.ts";
import { corrupts, mayChangeEpoch } from "./uses.ts";
import { planOperationCount } from "../../engine/plan/arrivals.ts";

/** The answer of a node that has not read its disk yet. */
export const STARTING = "starting";
/** Whoever answers that counts nothing. */
const UNCOUNTED: ReadonlySet<string | null> = new Set([STARTING, "stopped"]);

const isSuccess = ({ result }: Operation): boolean => result === "ok";
const isFailure = ({ result, error }: Operation): boolean => result !== "ok" && !UNCOUNTED.has(error ?? null);

/** If the client knows no version, compareAndSet may be a look-up. Otherwise it is a write. */
const READS = ["get", "compareAndSet", "getOrLoad"] as const;
const WRITES = ["set", "delete", "touch", "compareAndSet"] as const;

const ASKED = [...new Set([...READS, ...WRITES])];
/** Writes by their names in the audit log. */
const WRITTEN = ["set", "delete", "touch", "compare_and_set", "update"];
/** By kind of operation: the entries that report its end. */
const TIMED = {
  get: ["cache.get.hit", "cache.get.miss", "cache.get.error"],
  set: ["cache.set.completed", "cache.set.error"],
  delete: ["cache.delete.completed", "cache.delete.error"],
  touch: ["cache.touch.completed", "cache.touch.error"],
  compareAndSet: ["cache.compare_and_set.completed", "cache.compare_and_set.error"],
  update: ["cache.update.completed", "cache.update.error"],
} as const;
/** Kinds of failures that say how a client's operation has ended. */
const ERROR_KINDS = ["unavailable", "indeterminate", "store-full"] as const;

function isRead(operation: Operation): boolean {
  return operation.kind === "get" || readsInsteadOfComparing(operation);
}

/**
 * Whether a read found a value. For a load this is unknown, because the value may come from the cache or from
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
  return !isRead(write) && isFailure(write) && write.error !== REFUSED;
}

export function talliesOf(cache: Cache): Tally[] {
  const { near, loading, disk, failover, ...stats } = cache.getStats();
  /** Earlier releases do not report it. */
  const { failuresByKind, latencies }: Partial<typeof stats> = stats;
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
  for (const [kind, entries] of Object.entries(latencies === undefined ? {} : TIMED)) {
    const { count } = latencies?.[kind as keyof typeof TIMED] ?? { count: 0 };
    tallies.push({ name: `durations of "${kind}"`, count, entries });
  }
  for (const kind of ERROR_KINDS) {
    if (failuresByKind === undefined) break;
    // A load that is given up has not failed to read or write by then.
    const counts = ({ kind: asked, error }: Operation): boolean | "perhaps" =>
      asked === "getOrLoad" ? "perhaps" : error === kind;
    const count = failuresByKind[kind] ?? 0;
    tallies.push({ name: `failures that are "${kind}"`, count, answers: { kinds: ASKED, counts } });
  }
  // Without them, its journal must report nothing of the kind.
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

/** For clients that make additional calls, whose answers cannot be compared with the counters. */
export function talliesWithoutAnswers(cache: Cache): Tally[] {
  return talliesOf(cache).map(({ answers: _answers, ...tally }) => tally);
}

/** A server makes one operation of the commands that wait for the same key. So only its own counters match what its clients got. */
export function talliesOfServer({ hits, misses }: Pick<ServerCounts, "hits" | "misses">): Tally[] {
  return [
    { name: "hits of GET", count: hits, answers: { kinds: ["get"], counts: foundSomething } },
    { name: "misses of GET", count: misses, answers: { kinds: ["get"], counts: foundNothing } },
  ];
}

/**
 * How much background work may have open at any time, and how much of it for each other node. Whoever follows changes asks them all,
 * and all ask it. Each of these questions has a timer at both ends.
 */
const REQUESTS = { ofAll: 3, ofEach: 1 };
/** Five background tasks, the renewal of near copies, and three of a cluster over connections: its pings, look-ups and maintenance. */
const TIMERS = { ofAll: 9, ofEach: 2 };

/** Earlier releases do not report it. */
const unansweredIn = ({ unanswered }: { readonly unanswered?: number }): number => unanswered ?? 0;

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
  }: Keeping,
): Gauge[] {
  const stats = cache.getStats();
  const nodeCount = Math.min(stats.nodeCount, nodeCountMax);
  const maxOf = ({ ofAll, ofEach }: typeof REQUESTS): number => ofAll + ofEach * nodeCount;
  const calledCount = addresses.filter(
    (name) => !cache.members().members.some(({ id }) => id === name),
  ).length;
  const backgroundWork = [
    { name: "requests without an answer", level: unansweredIn(stats), max: maxOf(REQUESTS) },
    // The node is one of those that it asks.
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
 * The leak check for a policy whose background work is unknown. At rest, its timers and open requests may grow with the cluster and
 * with the stored records, but not with the number of finished operations.
 */
export function growthOf(
  cache: Cache,
  { cluster }: Pick<Plan, "cluster">,
  timers: { readonly count: number; readonly startCount: number },
): Gauge[] {
  const max = HELD_PER_MACHINE_MAX * cluster.machines.length + cache.getStateSnapshot().records.size;
  return [
    { name: "requests without an answer", level: unansweredIn(cache.getStats()), max },
    { name: "timers", level: timers.count, max: timers.startCount + max },
  ];
}

/** Whether it still keeps silent about some keys, as others do not remember enough of what it had confirmed. */
function isBehind(cache: Cache): boolean {
  return !cache.getStateSnapshot().catchUp.isDone;
}

/** `count` of Immutable.js builds a lazy sequence first, which takes several times as long. */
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

/** No clock of a machine is as early as 2001. */
const EARLIEST_MS = 1e12;

/** What an operator sees of other nodes are times of day, and not the time since this machine started. */
function heardAtNoTime(cache: Cache): number {
  return countIn(
    cache.getStateSnapshot().nodes,
    ({ lastSeenMs, lastErrorMs }) => Math.min(lastSeenMs ?? Infinity, lastErrorMs ?? Infinity) < EARLIEST_MS,
  );
}

/** Without those that hold the generations of namespaces and tags, which stay. */
function deletedIn(cache: Cache): number {
  const records = [...cache.getStateSnapshot().records.values()];
  return records.filter(({ key, value }) => value === null && namedKeyOf(key) !== null).length;
}

/** Nobody else tells a node to drop them. While members change, it may hold them. */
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

/** A write is made again if its primary has changed meanwhile. */
const WRITES_PER_OPERATION_MAX = 10;

/** Why a message is refused that is none, whoever sends it, and when. */
const UNREADABLE = ["truncated", "too-large", "version", "type", "checksum", "malformed"] as const;

/** Counts what a node could not read, though it was sent whole, and by the same release. Earlier releases do not report it. */
function unreadIn({ rejectedFrames }: Stats, plan: Pick<Plan, "faults" | "network" | "releases">): number {
  const count = UNREADABLE.reduce((sum, why) => sum + (rejectedFrames?.[why] ?? 0), 0);
  return count > 0 && plan.releases === undefined && !corrupts(plan) ? count : 0;
}

/** A disk that is full, slow or without power has not failed. */
function diskFailuresIn({ disk }: Stats, { faults }: Pick<Plan, "faults">): number {
  const count = disk?.failures ?? 0;
  return count === 0 || faults.some(({ kind }) => kind === "sync-failure") ? 0 : count;
}

/** Whether the node has no room for the write that shows progress: a deletion where it refuses, or else a value. */
export function isFull(cache: Cache, plan: Pick<Plan, "thresholds" | "protocol">): boolean {
  const { recordsMax, stubsMax = 0 } = plan.thresholds ?? {};
  if (recordsMax === undefined) return false;
  // To clear a group is to write a value, which may not use the reserve.
  const share = refuses(plan) && plan.protocol !== "groups" ? RESERVE : 1;
  // A full node excuses failed operations, so its own count and its own limit do not decide.
  return [...cache.getStateSnapshot().records.values()].length >= (recordsMax + stubsMax) * share;
}

/** A node takes over whatever the others hold when it starts again, and in each new epoch: after a change of members, or a flush. */
export function hasTakenOverIn(cache: Cache, plan: Plan, incarnation: number): boolean {
  if (incarnation > 1) return true;
  return mayChangeEpoch(plan) && cache.getStateSnapshot().membership.configuration.epoch > 1;
}

/** How much the node uses of each of its limits. A node cannot raise a limit that the plan has set. */
export function usageOf(
  cache: Cache,
  plan: Pick<Plan, "thresholds" | "cluster">,
  hasTakenOver: boolean,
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
    // A node that evicts has the same reserve for tombstones.
    const mayBeFull = refuses(plan) || (evicts(plan) && what === "records");
    return { name: NAMES[what], level, max: mayBeFull ? boundWhereFull(what, max, holderCount) : max };
  });
}

/** @param stats those of the cache now: computing them takes long */
export function gaugesOf(cache: Cache, plan: Plan, hasTakenOver = false, stats = cache.getStats()): Gauge[] {
  const { failover } = stats;
  const usage = usageOf(cache, plan, hasTakenOver);
  const unread = { name: "messages that it could not read", level: unreadIn(stats, plan), max: 0 };
  // Each failure has a code of the cache.
  const unexpected = { name: "unexpected failures", level: stats.failuresByKind?.unexpected ?? 0, max: 0 };
  const longest = {
    name: "milliseconds of the longest operation",
    level: longestIn(stats),
    max: (plan.phases.endMs + (plan.progress?.limitMs ?? 0)) * FAST,
  };
  const broken = { name: "failures of a disk that works", level: diskFailuresIn(stats, plan), max: 0 };
  const gauges = [...usage, unread, unexpected, longest, broken];
  // The writes of an application are not in the plan.
  if (failover === undefined || plan.application !== undefined) return gauges;
  // Nobody can lose more than clients have written.
  const max = planOperationCount(plan) * WRITES_PER_OPERATION_MAX;
  return [...gauges, { name: "writes lost in failovers", level: failover.writesLost, max }];
}

/** The clock of a machine may run fast, but not so fast. */
const FAST = 2;

function longestIn({ latencies = {} }: Stats): number {
  let longestMs = 0;
  for (const kind in latencies)
    longestMs = Math.max(longestMs, latencies[kind as keyof typeof latencies]?.maxMs ?? 0);
  return longestMs;
}

/** For deletions, and for what others hold already. */
const RESERVE = 1.5;
/** A key and the longest value that clients write. What is accepted last may exceed the limit. */
const LAST_BYTES = 20;

function boundWhereFull(what: keyof typeof NAMES, max: number, holderCount: number): number {
  if (what === "bytes") return max * RESERVE * holderCount + LAST_BYTES;
  // A node accepts a record while any of its reserve is left, so half of an odd limit is rounded up.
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

/** Other releases lack some. */
type Stats = Partial<ReturnType<Cache["getStats"]>>;
