import { type Cache, cacheOf, createCacheOf } from "./cache.ts";
import { NO_VOTES } from "../base/votes.ts";
import { type ClusterStamp, createLogFormat, type IncarnationState } from "../storage/wal/log-format.ts";
import { type FoundLog, readLog, withoutOutdated } from "../storage/wal/read-log.ts";
import { type RecordLog, startRecordLog } from "../storage/wal/record-log.ts";
import { PolicyLog } from "../storage/wal/durable-log.ts";
import { PolicyEntries } from "../storage/wal/policy-entries.ts";
import type { Disk } from "../storage/wal/disk.ts";
import type { CacheNode } from "./cache-node.ts";
import { SIZES } from "../base/sizes.ts";
import { sizeOf } from "../base/hooks.ts";
import { reportDiscard } from "./report-discard.ts";
import { createNode } from "./node.ts";
import { type NodeParts, PARTS } from "./parts.ts";
import type { CacheOptions } from "./cache-options.ts";
import {
  invalid,
  requireDurability,
  requireStart,
  type ResolvedOptions,
  resolveOptions,
} from "./resolve-options.ts";
import { createKeptKeys } from "../replication/membership/kept-keys.ts";
import { createReplicaSets } from "../replication/membership/placement.ts";
import { abd } from "../policies/abd.ts";
import { type CacheSetup, completeOptions } from "./setup.ts";
import { type RecordMap, VALUES } from "../base/records/record-map.ts";
import { HEAP_BYTES } from "../storage/store/heap-room.ts";
import { InvalidArgumentError } from "../base/errors.ts";

/** To mend a log is to write it anew: that is tried so much more seldom, in the end, than a replica is asked again. */
const MENDING_FACTOR = 4;
/** More than a running node may fill, so that it can always read its own log. */
const READ_HEAP_SHARE = 0.7;

/**
 * Starts a node that may keep a journal: what it confirmed survives its crash, on `disk`.
 *
 * It resolves when the node has read what it had and may be asked, and rejects when the disk has no room or cannot
 * be written: nothing has been said to anybody then, so it may be tried again. Frames that arrive before are
 * dropped, as if nobody were there.
 *
 * A node whose journal is damaged, or gone though `start` says that there was one, catches up from the others
 * before it votes, as one that keeps nothing does. It uses no value of a damaged journal, so without peers it starts empty.
 *
 * @throws InvalidArgumentError
 * @throws DiskError, or what else the disk rejects with
 */
export async function openCache(options?: CacheSetup): Promise<Cache> {
  return openCacheOf(PARTS, completeOptions(options));
}

/** The same of other parts. */
export async function openCacheOf(parts: NodeParts, options: CacheOptions): Promise<Cache> {
  if (requireDurability(options) === "memory") return createCacheOf(parts, options);
  requireStart(options.start);
  const { replication } = resolveOptions(Object.assign({}, options, { start: "new" } as const));
  const { node, resolved } = await openNode(
    parts,
    options,
    await readJournal(options.disk as Disk, replication, options),
  );
  return cacheOf(parts, node, resolved);
}

/** What the disk holds of earlier incarnations. */
export async function readJournal(
  disk: Disk,
  replication: number,
  { policy = abd, hooks, eviction, clock }: Pick<CacheOptions, "policy" | "hooks" | "eviction" | "clock">,
): Promise<FoundLog> {
  const keptKeys = createKeptKeys(replication, policy.hasFixedOwners);
  const read = await readLog(
    disk,
    createLogFormat(),
    sizeOf(hooks ?? {}, "journalBytesPerRead"),
    keptKeys,
    (records) => withinHeap(records, () => (eviction === "lru" ? Number.MAX_VALUE : clock.now().wallMs)),
    clock.giveWay,
  );
  const found = withoutOutdated(read);
  hooks?.journal?.found(found);
  return found;
}

/** @param endMs values that expire by then may be freed */
function withinHeap(found: RecordMap, endMs: () => number): RecordMap {
  let records = found;
  while (records.heapBytes > READ_HEAP_SHARE * HEAP_BYTES) {
    const { valueEndMs } = records;
    const [first] = valueEndMs <= endMs() ? records.page({ ...VALUES, valueEndMs }, 1).records : [];
    if (first === undefined) {
      const heap = `${Math.round(HEAP_BYTES / 1_048_576)} MB`;
      throw new InvalidArgumentError(
        "invalid-options",
        `the write-ahead log has more records than a heap of ${heap} can hold: raise --max-old-space-size in NODE_OPTIONS, or the memory limit of the container`,
      );
    }
    records = records.put({ ...first, value: null });
  }
  return records;
}

async function forgetVotes(records: RecordMap, clock: CacheOptions["clock"]): Promise<void> {
  let count = 0;
  for (const { key } of records.values()) {
    records.markVoted(key, false);
    if (++count % SIZES.recordsPerLook === 0) await clock.giveWay?.();
  }
}

export function requireOwnLog({ node }: IncarnationState, self: string): void {
  if (node === self) return;
  throw new InvalidArgumentError(
    "invalid-options",
    `option disk: expected a separate disk for ${self}, got the disk of ${node}. If this is ${node}, start it with that name and its members (--name, --members); otherwise give it an empty folder`,
  );
}

/** A closure inside `openNode` would keep all records of the found log alive. */
function constantStamp(stamp: ClusterStamp | undefined): () => ClusterStamp | undefined {
  return () => stamp;
}

/** A node that goes on with what was found on its disk. */
export async function openNode(
  parts: NodeParts,
  options: CacheOptions,
  found: FoundLog,
  clusterStamp = constantStamp(found.life?.cluster),
): Promise<{ readonly node: CacheNode; readonly resolved: ResolvedOptions; readonly log: RecordLog }> {
  const { transport, clock, policy = abd } = options;
  const disk = options.disk as Disk;
  const { life, policyEntries = new PolicyEntries() } = found;
  if (life !== null) requireOwnLog(life, transport.self);
  const resolved = resolveOptions(
    Object.assign({}, options, nextIncarnation(found, options, clock.now().wallMs)),
  );
  const { incarnation, mustCatchUp, limits, timing } = resolved;
  const membership = life?.membership ?? { configuration: resolved.configuration, votes: NO_VOTES };
  const replicasOf = createReplicaSets(membership.configuration, resolved.replication);
  const isOurs = (key: string): boolean => !policy.hasFixedOwners || replicasOf(key).includes(transport.self);
  // In a change of members the node has dropped what it need not keep, and the log may have kept it. What is past its
  // grace is not left out: only together may replicas forget it.
  const { members } = membership.configuration;
  const ownsAll = members.length <= resolved.replication && members.some(({ id }) => id === transport.self);
  const records = ownsAll ? found.records : await found.records.only(isOurs, clock.giveWay);
  const { forgotten = 0, promised, policyState } = life ?? {};
  const known = life?.known.filter(({ node }) => node !== transport.self) ?? [];
  if (mustCatchUp) await forgetVotes(records, clock);
  const ownIncarnation = {
    node: transport.self,
    incarnation,
    isWhole: !mustCatchUp,
    known,
    membership,
    forgotten,
    promised,
    policyState,
    cluster: clusterStamp(),
  };
  const keptPath = found.status === "damaged" ? await disk.keepDamaged?.() : null;
  const started = await startRecordLog(
    {
      disk,
      clock,
      format: createLogFormat(),
      retryMs: timing.retryMs,
      retryMsMax: timing.retryMsMax * MENDING_FACTOR,
      random: resolved.random,
      slackBytes: limits.logSlackBytes,
      hasPatches: found.hasPatches,
      policyEntries,
      onWork: options.hooks?.onWork,
    },
    ownIncarnation,
    records,
    found.status === "whole" && (found.droppedBytes === 0 || (await cutTornTail(disk, found))),
    records.isVoted.bind(records),
  );
  const log = options.hooks?.journal?.watch(started, ownIncarnation) ?? started;
  // A log of the release before does not tell them apart.
  const promisedUpTo = Math.max(forgotten, promised ?? 0);
  const recovered = { records, forgotten, promised, promisedUpTo, known, membership, policyState, log };
  const policyLog = new PolicyLog(started, policyEntries);
  const node = createNode(options, resolved, { ...recovered, clusterStamp, policyLog }, parts);
  node.emit({
    type: "cache.disk.opened",
    operation: null,
    found: found.status,
    records: records.size,
    droppedBytes: found.droppedBytes,
    problem: found.problem,
  });
  if (found.discarded !== undefined) {
    const kept = typeof keptPath === "string" ? `; the damaged file is kept as ${keptPath}` : "";
    const detail = `its write-ahead log is damaged (${found.problem}), so any value in it may be outdated${kept}`;
    reportDiscard(node, { reason: "damaged-log", records: found.discarded, detail });
  }
  return { node, resolved, log: started };
}

/** Resolves to whether the log ends with a whole entry now, so that it can go on if the disk has no space for a new one. */
async function cutTornTail(disk: Disk, { droppedAt }: FoundLog): Promise<boolean> {
  if (disk.truncate === undefined || droppedAt === undefined) return false;
  await disk.truncate(droppedAt);
  return true;
}

/**
 * The number of the incarnation that begins, and whether it must catch up. A journal that is whole speaks for itself;
 * where there is none, `start` says whether there should be.
 */
function nextIncarnation(
  { status, life, discarded }: FoundLog,
  { incarnation, start }: CacheOptions,
  wallMs: number,
): Pick<CacheOptions, "incarnation" | "start"> {
  const last = life?.incarnation ?? 0;
  if (incarnation !== undefined && incarnation <= last) {
    throw invalid(
      "incarnation",
      incarnation,
      `no value, or more than ${last} (the last incarnation in the write-ahead log)`,
    );
  }
  // Whoever rejoins is given a number above all that were counted.
  if (status === "none" && start === "rejoin") return { incarnation, start };
  if (status === "none") return { incarnation: incarnation ?? 1, start: "new" };
  const isWhole = status === "whole" && life?.isWhole === true;
  // Incarnations are counted from 1, so the time is above every incarnation before, if the journal may have lost their number.
  const next = life === null || discarded !== undefined ? Math.max(last + 1, Math.trunc(wallMs)) : last + 1;
  return { incarnation: incarnation ?? next, start: isWhole ? "new" : "rejoin" };
}
