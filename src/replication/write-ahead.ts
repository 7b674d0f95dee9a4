/**
 * The write-ahead rule: a record enters the store only after the log has synced it. So a crash loses no
 * record that a response has reported, and reads need not wait for the disk. To its peers, a node that
 * crashes and replays its log looks like one that was partitioned for a while.
 *
 * To "keep" a record means to make it durable and then apply it to the store.
 */
import { type CacheRecord, isNewer } from "../base/record.ts";
import { formatVersion } from "../base/version.ts";
import type { ReplyMessage, RequestMessage, StoreRequest } from "../base/messages.ts";
import type { KeepRecord, RecordLog, WriteEnd } from "../storage/wal/record-log.ts";
import type { PolicyKit } from "./policy-kit.ts";

export interface WriteAhead {
  /**
   * Returns the response to a request, or null if there is none yet. After returning null, it may deliver the
   * response through `reply`.
   */
  serve(from: string, request: RequestMessage, reply: (message: ReplyMessage) => void): ReplyMessage | null;
  /**
   * Logs and stores the records that are newer than the stored ones. Calls back with false if that failed for
   * any of them.
   */
  readonly keepAll: (records: readonly CacheRecord[], done: (areAllKept: boolean) => void) => void;
  /** Calls back when the store has the record or a newer version, or with the reason for a failure. */
  readonly keep: KeepRecord;
  /** Logs the records that remain of evicted values (stubs). The store holds them already. */
  readonly keepStubs: (stubs: readonly CacheRecord[], done: (isKept: boolean) => void) => void;
  /** For each key, the newest record that is waiting for the disk. */
  readonly pending: () => readonly CacheRecord[];
}

export interface WriteAheadOptions extends Pick<
  PolicyKit,
  "store" | "incarnation" | "incarnations" | "catchUp" | "membership" | "hooks" | "failStop"
> {
  readonly log: RecordLog;
  /** False if the policy will reject the record, which then must not be logged. */
  readonly admits: (record: CacheRecord) => boolean;
  /** Handles a request immediately, without waiting for the disk. */
  readonly answer: (from: string, request: RequestMessage) => ReplyMessage | null;
}

export function createWriteAhead(options: WriteAheadOptions): WriteAhead {
  const writes = new PendingWrites(options);
  const gate = new RequestGate(options, writes);
  return {
    keepAll(records, done) {
      const newer = options.store.wanted(records);
      if (newer.length === 0) done(true);
      else writes.persist(newer, (result) => done(result === "kept"));
    },
    keep: (record, done) => writes.persistOne(record, done),
    keepStubs: (stubs, done) => writes.persist(stubs, (result) => done(result === "kept")),
    pending: () => writes.records(),
    serve: (from, request, reply) => gate.serve(from, request, reply),
  };
}

/** `store-full`: the records are on disk, but the store has no capacity for all of them. */
type PersistResult = WriteEnd | "store-full";

const BEST_TO_WORST: readonly PersistResult[] = ["kept", "store-full", "full", "failed"];

interface Batch {
  /**
   * The records to apply after the sync. Keys that have moved to other replicas since the append began are
   * removed.
   */
  records: readonly CacheRecord[];
  readonly callbacks: ((result: PersistResult) => void)[];
}

/** Holds records while the disk syncs them, and then applies them to the store. */
class PendingWrites {
  private readonly options: WriteAheadOptions;
  private readonly newestByKey = new Map<string, { readonly record: CacheRecord; readonly batch: Batch }>();
  private readonly batches = new Set<Batch>();

  constructor(options: WriteAheadOptions) {
    const { hooks, membership } = options;
    this.options = options;
    hooks.holds?.("records on their way to the disk", () => this.newestByKey.size);
    // When a membership change moves a key away from this node, discard the key's records that are waiting
    // for the disk. They stay discarded even if the key moves back before the sync ends.
    membership.onLeave((next) => {
      const staysHere = membership.keptIn(next);
      if (staysHere === null) return;
      for (const batch of this.batches) batch.records = batch.records.filter(({ key }) => staysHere(key));
      for (const key of this.newestByKey.keys()) if (!staysHere(key)) this.newestByKey.delete(key);
    });
  }

  /**
   * Appends the records to the log. If the same or a newer version of one is pending, waits for that instead.
   */
  persist(records: readonly CacheRecord[], done: (result: PersistResult) => void): void {
    const appended: CacheRecord[] = [];
    const batch: Batch = { records: appended, callbacks: [] };
    // Most calls wait only for their own batch, and allocate no set.
    let awaited: Set<Batch> | null = null;
    for (const record of records) {
      const pending = this.newestByKey.get(record.key);
      if (pending === undefined || isNewer(record, pending.record)) {
        appended.push(record);
        this.newestByKey.set(record.key, { record, batch });
      } else (awaited ??= new Set()).add(pending.batch);
    }
    if (awaited === null) batch.callbacks.push(done);
    else whenAll(appended.length > 0 ? awaited.add(batch) : awaited, done);
    if (appended.length === 0) return;
    this.batches.add(batch);
    this.options.log.write(appended, (result) => this.finish(batch, appended, result));
  }

  private finish(batch: Batch, appended: readonly CacheRecord[], result: WriteEnd): void {
    const { membership, store } = this.options;
    this.batches.delete(batch);
    const records = batch.records.filter(({ key }) => membership.mayHold(key));
    // Apply the records to the store synchronously. The next compaction rewrites the log from the store, and
    // would lose a record that is not there yet.
    const isStoreFull = result === "kept" && !store.applyAll(records);
    // Remove the pending entries only after applying them, so that each record is always either pending or
    // stored.
    for (const { key } of appended)
      if (this.newestByKey.get(key)?.batch === batch) this.newestByKey.delete(key);
    if (result === "kept" && !isStoreFull && !this.checkStored(records)) return;
    for (const callback of batch.callbacks) callback(isStoreFull ? "store-full" : result);
  }

  /** Stops the node and returns false unless the store has each record, or a newer version. */
  private checkStored(records: readonly CacheRecord[]): boolean {
    const { store, failStop } = this.options;
    const missing = records.find((record) => store.wants(record));
    if (missing === undefined) return true;
    return failStop.holds(false, () => {
      const stored = store.get(missing.key);
      const version = stored === undefined ? "nothing" : formatVersion(stored.version);
      return `the journal has "${missing.key}" in ${formatVersion(missing.version)}, and the store ${version}`;
    });
  }

  persistOne(record: CacheRecord, done: (result: WriteEnd) => void): void {
    this.persist([record], (result) => done(result === "store-full" ? "full" : result));
  }

  records(): CacheRecord[] {
    return Array.from(this.newestByKey.values(), ({ record }) => record);
  }
}

function whenAll(batches: ReadonlySet<Batch>, done: (result: PersistResult) => void): void {
  let worst = 0;
  let remaining = batches.size;
  for (const { callbacks } of batches) {
    callbacks.push((result) => {
      worst = Math.max(worst, BEST_TO_WORST.indexOf(result));
      if (--remaining === 0) done(BEST_TO_WORST[worst] as PersistResult);
    });
  }
}

type Send = (response: ReplyMessage | null) => void;

/**
 * Delays a request until the state that its response relies on is durable. To the sender, a slow disk looks
 * like a late message, and a failed write like a lost one. Policies tolerate both.
 *
 * The response is computed after the sync. An earlier one would omit the restarts that the node has learned
 * of meanwhile, from which a quorum detects that a member has lost its data: see `QuorumCall`.
 */
class RequestGate {
  private readonly options: WriteAheadOptions;
  private readonly writes: PendingWrites;
  /** The log is known to have this epoch, or a later one. */
  private durableEpoch: number;

  constructor(options: WriteAheadOptions, writes: PendingWrites) {
    this.options = options;
    this.writes = writes;
    this.durableEpoch = options.membership.epoch;
  }

  serve(from: string, request: RequestMessage, reply: (message: ReplyMessage) => void): ReplyMessage | null {
    const { log, store, membership, admits, answer } = this.options;
    const { epoch } = membership;
    const send: Send = (message) => {
      if (message !== null) reply(message);
    };
    switch (request.type) {
      case "store":
        if (!store.wants(request.record) || !admits(request.record)) return answer(from, request);
        this.writes.persistOne(request.record, (result) => {
          if (membership.epoch !== epoch || result === "failed") return;
          send(result === "kept" ? answer(from, request) : this.rejection(request));
        });
        return null;
      case "pull":
        // Sync the epoch and the known incarnations before responding. Even after a crash, this node must
        // report the requester's incarnation, and must not serve an older epoch.
        log.keepLife((result) => {
          if (result === "kept" && membership.epoch === epoch) send(answer(from, request));
        });
        return null;
      case "inform":
      case "vote":
      case "take-over":
        this.afterVoteIsDurable(() => answer(from, request), send);
        return null;
      case "read":
      case "policy":
        if (!membership.isFlushed(request.key, this.durableEpoch)) return answer(from, request);
        // The key was flushed in an epoch that is not yet on disk. Delay the response until it is, or a crash
        // would restore values that the response reports as deleted.
        return this.afterEpochIsDurable(() => answer(from, request), send);
      case "erase":
      case "ping":
      case "tree":
      case "fetch":
      case "settle":
      case "forget":
      case "watch":
      case "renew":
      case "invalidate":
        return answer(from, request);
    }
  }

  /**
   * Handles a membership request, and syncs the resulting vote to disk. Then handles the request again, to
   * compute an up-to-date response.
   */
  private afterVoteIsDurable(respond: () => ReplyMessage | null, send: Send): void {
    const { log, hooks } = this.options;
    if (respond() === null) return;
    log.keepLife((result) => {
      if (result !== "kept") return;
      hooks.crashpoint("after-vote");
      const response = respond();
      // Send the response only if the state behind it is already durable, in which case `keepLife` calls back
      // synchronously. If the state has changed again, drop the response.
      let isDurable = false;
      log.keepLife((again) => (isDurable = again === "kept"));
      if (isDurable) send(response);
    });
  }

  /** Returns the response if the log has the current epoch already, and otherwise sends it later. */
  private afterEpochIsDurable(respond: () => ReplyMessage | null, send: Send): ReplyMessage | null {
    const { log, membership } = this.options;
    const { epoch } = membership;
    let hasReturned = false;
    log.keepLife((result) => {
      if (result !== "kept") return;
      this.durableEpoch = epoch;
      if (hasReturned && membership.epoch === epoch) send(respond());
    });
    hasReturned = true;
    return this.durableEpoch === epoch ? respond() : null;
  }

  private rejection({ request, incarnation: requester, record }: StoreRequest): ReplyMessage | null {
    const { catchUp, incarnation, incarnations } = this.options;
    if (!catchUp.mayVote(record.key)) return null;
    const known = incarnations.restarted;
    return { type: "store-reply", incarnation, request, requester, known, isStored: false };
  }
}
