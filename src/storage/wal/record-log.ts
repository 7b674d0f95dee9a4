/**
 * The log of a node at work: what is written to it survives a crash once it is reported as kept.
 *
 * Every write is appended and synced at once; the disk lets writes that wait together share a sync. The log is
 * rewritten with what is live
 * - at the start of an incarnation, so whatever a crash left at its end is gone before anything is appended (where there is no
 *   room for two logs, and a crash left nothing, the old one goes on; a long one goes on while it is rewritten);
 * - when it has grown to several times that;
 * - when the disk is full, and a rewrite may free space. The disk keeps a reserve for that, and rejected writes wait for the new file;
 * - after any failure but a full disk. The writes that waited then fail, and nothing more is written to the
 *   old file: after a failed sync nobody knows what of it is on the disk, and no later sync tells.
 *
 * What failed may be on the disk all the same, and come back after a crash. That is a write which took effect
 * without being confirmed, as when a confirmation is lost on its way.
 */
import { type Clock, inBackground, type TimerHandle, ms } from "@phyxius/clock";
import { type AppendPurpose, type Disk, DiskError, isDiskFull } from "./disk.ts";
import { Backoff } from "../../base/backoff.ts";
import type { Hooks } from "../../base/hooks.ts";
import { tapped } from "../../base/iterables.ts";
import { bytesOf } from "../../base/records/record-bytes.ts";
import type { CacheRecord } from "../../base/record.ts";
import type { IncarnationState, LogFormat } from "./log-format.ts";
import { after } from "../../base/timers.ts";
import { type LiveSize, LogSpace } from "./log-space.ts";
import { type PatchedWrite, PatchWriter } from "./patch-writer.ts";
import type { EntriesChange, PolicyEntries } from "./policy-entries.ts";
import { signOf, VOTES_MAX } from "./vote-log.ts";

/** What the log is kept for. */
export interface LogOwner {
  /** What must survive, at any time. */
  readonly life: () => IncarnationState;
  readonly live: () => Iterable<CacheRecord>;
  /** What `live` has of a key. Without it, a long value is written whole after each rewrite. */
  readonly liveOf?: (key: string) => CacheRecord | undefined;
  /** About how much room those take. A long log is not rewritten while it takes less. */
  readonly liveBytes?: () => number;
  /** The size of `live`, for which the disk reserves space. O(1). */
  readonly liveSize?: () => LiveSize;
  /** Why these records may use the reserve of a full disk; by default they may not. */
  readonly purposeOf?: (records: readonly CacheRecord[]) => AppendPurpose | null;
  /** Whether the node has voted for the record; never by default. */
  readonly isVote?: ((record: CacheRecord) => boolean) | undefined;
  /** The epoch of the configuration in `life`, where that may change. */
  readonly epoch?: () => number;
  /** False for a key that others own by now, or that was flushed after that epoch; never by default. */
  readonly mayHold?: (key: string, sinceEpoch: number) => boolean;
  readonly onFailure: (error: unknown) => void;
  /** An append was rejected for lack of space. */
  readonly onFull?: (error: unknown) => void;
  /** The log can be written again, after `onFailure` or `onFull`. */
  readonly onWritable?: () => void;
  /** The log was written anew and has this many bytes. */
  readonly onRewritten: (bytes: number) => void;
}

/** `full`: there is no room, and nothing was written. `failed`: it may have been written, and must not count. */
export type WriteEnd = "kept" | "full" | "failed";

/** Keeps a record so that a crash does not lose it, if that is what the node does, and then in memory. */
export type KeepRecord = (record: CacheRecord, done: (end: WriteEnd) => void) => void;

export interface RecordLog {
  /** How many writes with records this incarnation has synced. */
  readonly recordWrites?: number;
  /**
   * Appends the records, in this order, each of which must supersede those of its key that were written before.
   * Calls back once: at once if the log has failed and is not mended yet, otherwise later. When the result is "kept",
   * the caller must make the records part of what `live` gives before it returns.
   */
  write(records: readonly CacheRecord[], done: (end: WriteEnd) => void): void;
  /** Calls back when what `life` gives now is kept; at once if it is already. */
  keepLife(done: (end: WriteEnd) => void): void;
  /** Writes down votes for records that are kept already: see `vote-log.ts`. They may be lost. */
  writeVotes(votes: readonly number[]): void;
  /** Leaves only what `live` gives now. Resolves to false if that fails; then nothing more is kept until it has worked. */
  readonly startOver?: () => Promise<boolean>;
  /** Begins a rewrite, since much of the log is of no use any more. False while another one is under way. */
  readonly shrink?: () => boolean;
  /** Rewrites the log if it has patches, which earlier releases cannot read. Null if it has none. Never rejects. */
  readonly dropPatches?: () => Promise<unknown> | null;
  /** From now on it is kept for this owner. */
  follow(owner: LogOwner): void;
  /** Nothing more is written, and nobody called back. */
  close(): void;
}

export interface EntriesWriter {
  /** Appends a change that was already applied to `policyEntries`. Calls back like `RecordLog.write`. */
  writeEntries(change: EntriesChange, done: (end: WriteEnd) => void): void;
}

export interface RecordLogOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly format: LogFormat;
  /** After how long a log that could not be mended is tried again, the first time; then ever more slowly. */
  readonly retryMs: number;
  /** The longest wait; how much of it is waited is drawn from `random`, as by `Backoff`. */
  readonly retryMsMax: number;
  /** Uniform in [0, 1). */
  readonly random: () => number;
  /** How much longer than its live part the log may always be. */
  readonly slackBytes: number;
  /** Whether the log that was found has patches. */
  readonly hasPatches?: boolean | undefined;
  /** The policy's durable log. Each rewrite includes its contents at that time. */
  readonly policyEntries?: PolicyEntries;
  /** Notified of each append, since checksums cover all of it. */
  readonly onWork?: Hooks["onWork"];
}

/** A full disk counts as writable again when it has space for the last rejected write, within these bounds. */
const PROBE_BYTES = { min: 4096, max: 1_048_576 };
const FILE_CHECK_MS = 1000;
const NO_SIZE: LiveSize = { size: 0, bytes: 0 };
/** Writes can wait until a shorter log is rewritten. */
const ASIDE_BYTES_MIN = 1_048_576;
const ASIDE_RECORDS_MIN = 20_000;

interface Write {
  readonly bytes: Uint8Array;
  readonly incarnationState: IncarnationState | null;
  readonly epoch: number;
  readonly records: readonly CacheRecord[];
  readonly patched: PatchedWrite | null;
  /** Whether it adds entries to the policy's log, and so must not use the disk's reserve. */
  readonly addsEntries: boolean;
  readonly waiting: ((end: WriteEnd) => void)[];
}

/**
 * Writes the log anew, as the first act of an incarnation. Rejects as the disk does.
 *
 * @param mayGoOn whether the old log ends with a whole entry, so that something may be appended to it
 */
export async function startRecordLog(
  options: RecordLogOptions,
  incarnationState: IncarnationState,
  records: { readonly size: number; readonly bytes?: number; values(): Iterable<CacheRecord> },
  mayGoOn: boolean,
  isVote?: LogOwner["isVote"],
): Promise<RecordLog & EntriesWriter> {
  const log = new DiskLog(options, {
    life: () => incarnationState,
    live: () => records.values(),
    liveSize: () => ({ size: records.size, bytes: records.bytes ?? 0 }),
    isVote,
    onFailure() {},
    onRewritten() {},
  });
  if (
    mayGoOn &&
    incarnationState.isWhole &&
    records.size > ASIDE_RECORDS_MIN &&
    options.disk.compact !== undefined
  ) {
    await log.goOn();
    log.isDue = true;
    return log;
  }
  try {
    await log.rewrite();
  } catch (error) {
    if (!mayGoOn || !isDiskFull(error)) throw error;
    await log.goOn();
  }
  return log;
}

class DiskLog implements RecordLog, EntriesWriter {
  recordWrites = 0;
  /** The rewrite with which an incarnation begins is left until the node runs. */
  isDue = false;
  private readonly options: RecordLogOptions;
  private owner: LogOwner;
  /** In the order in which they were asked for. */
  private readonly unsettled = new Set<Write>();
  private readonly patches: PatchWriter;
  /** How many writes have had patches, and how many of these a rewrite has replaced. */
  private patchedWrites: number;
  private unpatchedWrites = 0;
  private keptIncarnation: IncarnationState | null = null;
  private incarnationWrite: Write | null = null;
  private readonly space: LogSpace;
  /** Unsettled writes that the full disk has rejected, with its errors. They wait for a rewrite that includes them. */
  private readonly parked = new Map<Write, unknown>();
  private rejectedBytes = 0;
  /** Runs while the disk is full. */
  private spaceTimer: TimerHandle | null = null;
  private fileTimer: TimerHandle | null = null;
  private isProbing = false;
  /** Only an append can tell whether a disk without a reserve has space. */
  private probeWrite: Write | null = null;
  private isReserving = false;
  private isBroken = false;
  private isFull = false;
  private isRewriting = false;
  private isClosed = false;
  /** Runs while something is left to be done again. */
  private mending: TimerHandle | null = null;

  constructor(options: RecordLogOptions, owner: LogOwner) {
    this.options = options;
    this.owner = owner;
    this.patches = new PatchWriter(options.format);
    this.space = new LogSpace(options);
    this.patchedWrites = options.hasPatches === true ? 1 : 0;
  }

  follow(owner: LogOwner): void {
    this.owner = owner;
    if (this.isDue) void this.compact(true);
    else void this.reserve();
    this.isDue = false;
    if (this.fileTimer === null) this.watchFile(false);
  }

  write(records: readonly CacheRecord[], done: (end: WriteEnd) => void): void {
    const { format } = this.options;
    const { entries, write: patched } = this.patches.encode(records);
    if (patched?.hasPatches === true) this.patchedWrites++;
    // Whoever reads the log must know in which configuration they came, and a full disk may have refused that.
    const epoch = this.owner.epoch?.();
    if (epoch !== undefined && epoch !== this.keptIncarnation?.membership?.configuration.epoch)
      entries.unshift(format.life(this.owner.life()));
    const bytes = entries.length === 1 ? (entries[0] as Uint8Array) : Buffer.concat(entries);
    this.start(bytes, null, done, records, patched);
  }

  keepLife(done: (end: WriteEnd) => void): void {
    const incarnationState = this.owner.life();
    if (isSame(incarnationState, this.keptIncarnation)) done("kept");
    else if (
      this.incarnationWrite !== null &&
      isSame(incarnationState, this.incarnationWrite.incarnationState)
    )
      this.incarnationWrite.waiting.push(done);
    else
      this.incarnationWrite = this.start(this.options.format.life(incarnationState), incarnationState, done);
  }

  writeVotes(votes: readonly number[]): void {
    const incarnationState = this.owner.life();
    this.start(this.options.format.life({ ...incarnationState, votes }), incarnationState, () => {});
  }

  writeEntries(change: EntriesChange, done: (end: WriteEnd) => void): void {
    this.start(this.options.format.entries(change), null, done, [], null, change.texts.length > 0);
  }

  async startOver(): Promise<boolean> {
    while (this.isRewriting && !this.isClosed) await this.options.clock.sleep(ms(1));
    try {
      if (!this.isClosed) await this.rewrite();
      this.afterRewrite();
      return !this.isClosed;
    } catch (error) {
      this.fail(error);
      return false;
    }
  }

  dropPatches(): Promise<unknown> | null {
    return this.patchedWrites > this.unpatchedWrites ? this.startOver() : null;
  }

  shrink(): boolean {
    if (this.isRewriting) return false;
    if (!this.isClosed && !this.isBroken)
      void this.compact((this.owner.liveBytes?.() ?? 0) > ASIDE_BYTES_MIN);
    return true;
  }

  close(): void {
    this.isClosed = true;
    this.unsettled.clear();
    this.parked.clear();
    this.fileTimer?.cancel();
    this.spaceTimer?.cancel();
    this.stopMending();
  }

  /**
   * The new file holds what is live, and what is being written: its place in the old file is about to go. Whatever
   * is written from now on comes after it, since a disk keeps the order of what it is asked for.
   *
   * @param isAside writes need not wait for it
   */
  async rewrite(isAside = false): Promise<void> {
    const { format } = this.options;
    const incarnationState = this.owner.life();
    const records = this.owner.live();
    const { isVote = () => false, mayHold = () => true } = this.owner;
    // An incarnation on its way is older than the one at the beginning, or the same.
    const included = [...this.unsettled];
    const underWay = included.flatMap((write) =>
      write.records.filter(({ key }) => mayHold(key, write.epoch)),
    );
    const changes = this.options.policyEntries?.snapshot() ?? [];
    const { patchedWrites } = this;
    this.patches.moveOn(
      (key) => underWay.findLast((record) => record.key === key) ?? this.owner.liveOf?.(key),
    );
    this.isRewriting = true;
    try {
      await this.writeFile(
        partsOf(format, incarnationState, records, isVote, underWay, changes),
        underWay,
        isAside,
      );
    } finally {
      this.isRewriting = false;
    }
    if (this.isClosed) return;
    this.unpatchedWrites = patchedWrites;
    // Otherwise a later incarnation may have been kept meanwhile, or a write may have failed.
    if (!isAside) {
      this.keptIncarnation = incarnationState;
      if (this.isBroken) this.noteWritable();
    }
    this.owner.onRewritten(this.space.bytes);
    for (const write of included) if (this.parked.has(write)) this.settle(write, "kept");
  }

  /** Replaces the file, and keeps account of its size. */
  private async writeFile(
    parts: Iterable<Uint8Array>,
    underWay: readonly CacheRecord[],
    isAside: boolean,
  ): Promise<void> {
    const {
      space,
      options: { disk },
    } = this;
    const { size, bytes } = this.liveSize();
    const live = {
      size: size + underWay.length,
      bytes: underWay.reduce((sum, record) => sum + bytesOf(record), bytes),
    };
    const [oldBytes, beganMs] = [space.bytes, this.nowMs()];
    let written = 0;
    try {
      const counted = tapped(parts, ({ length }) => (written += length));
      await (isAside ? disk.compact?.(counted) : disk.replace(counted));
    } catch (error) {
      if (isDiskFull(error)) space.noteRewrite({ size, bytes }, null, { beganMs, endedMs: this.nowMs() });
      throw error;
    }
    space.bytes = written + Math.max(0, space.bytes - oldBytes);
    space.noteRewrite(live, written, { beganMs, endedMs: this.nowMs() });
  }

  /** Begins an incarnation at the end of the log of the one before. */
  async goOn(): Promise<void> {
    const { disk, format } = this.options;
    const incarnationState = this.owner.life();
    const bytes = format.life(incarnationState);
    await (disk.appendFirst?.(bytes) ?? disk.append(bytes));
    await disk.sync();
    this.keptIncarnation = incarnationState;
    this.space.bytes += bytes.length;
  }

  private start(
    bytes: Uint8Array,
    incarnationState: IncarnationState | null,
    done: (end: WriteEnd) => void,
    records: readonly CacheRecord[] = [],
    patched: PatchedWrite | null = null,
    addsEntries = false,
  ): Write | null {
    if (this.isClosed) return null;
    if (this.isBroken) {
      if (patched !== null) this.patches.end(patched, false);
      done("failed");
      return null;
    }
    const write: Write = {
      bytes,
      incarnationState,
      epoch: this.owner.epoch?.() ?? 0,
      records,
      patched,
      addsEntries,
      waiting: [done],
    };
    this.unsettled.add(write);
    this.options.onWork?.(0, bytes.length);
    this.space.bytes += bytes.length;
    void this.carryOut(write);
    return write;
  }

  private async carryOut(write: Write): Promise<void> {
    const { disk } = this.options;
    // Both are asked for at once, and neither may be left without somebody who takes its failure.
    const appending = failureOf(disk.append(write.bytes, () => this.purposeOf(write)));
    const syncing = failureOf(disk.sync());
    const notAppended = await appending;
    const notSynced = await syncing;
    // Another one's failure may have been this one's too.
    if (!this.unsettled.has(write)) {
      // If it waited behind a rewrite that has mended the log since, it has spoilt the new file.
      const failure = notSynced ?? (isDiskFull(notAppended?.reason) ? null : notAppended);
      if (failure !== null && !this.isBroken) this.fail(failure.reason);
      return;
    }
    if (notSynced !== null) this.fail(notSynced.reason);
    else if (notAppended === null) {
      if (this.isFull && disk.reserve === undefined) this.noteWritable();
      this.settle(write, write.patched?.hasBases() === false ? "failed" : "kept");
      this.afterAppend();
    } else if (isDiskFull(notAppended.reason)) {
      this.space.bytes -= write.bytes.length;
      if (write === this.probeWrite) return this.settle(write, "full");
      this.parked.set(write, notAppended.reason);
      this.resolveParked();
    } else this.fail(notAppended.reason);
  }

  private purposeOf({ records, incarnationState, addsEntries }: Write): AppendPurpose | null {
    if (addsEntries) return null;
    return incarnationState === null ? (this.owner.purposeOf?.(records) ?? null) : "state";
  }

  private afterAppend(): void {
    const { space } = this;
    const live = this.liveSize();
    if (space.hasOutgrownReserve(live) && !this.isFull) void this.reserve();
    if (!this.isIdle()) return;
    if (space.isOvergrown() && !this.isMostlyLive() && !space.isPaused(live, this.nowMs()))
      void this.compact();
    else if (this.isFull) this.reclaim();
  }

  private afterRewrite(): void {
    this.resolveParked();
    if (!this.isIdle()) return;
    void this.reserve();
    if (this.isFull) this.seekSpace();
  }

  /** Starts a compaction for the parked writes, or rejects them if that would not help. */
  private resolveParked(): void {
    if (this.parked.size === 0 || this.isRewriting || this.reclaim()) return;
    for (const [write, error] of this.parked) {
      this.isFull = true;
      this.rejectedBytes = write.bytes.length;
      this.watchSpace();
      this.owner.onFull?.(error);
      this.settle(write, "full");
    }
  }

  /** Starts a compaction if that may free space. Writes wait for it, since they would compete for the space. */
  private reclaim(): boolean {
    if (!this.isIdle() || !this.space.mayReclaim(this.liveSize(), this.nowMs())) return false;
    void this.compact(false);
    return true;
  }

  /** Fits the disk's reserve to the live data. If there is no space for that, now is the last chance to compact. */
  private async reserve(): Promise<void> {
    const { reserve } = this.options.disk;
    if (reserve === undefined || this.isReserving) return;
    this.isReserving = true;
    const isEnough = await reserve.resize(this.space.nextReservation(this.liveSize()));
    this.isReserving = false;
    if (!isEnough) this.reclaim();
  }

  /** A policy may stop writing to a full disk, so the log must notice by itself when space returns. */
  private watchSpace(): void {
    const { clock, retryMs } = this.options;
    this.spaceTimer ??= after(inBackground(clock), retryMs, () => {
      this.spaceTimer = null;
      this.watchSpace();
      this.seekSpace();
    });
  }

  /** Writes and syncs of a deleted file still succeed, but the next start would find none of them. */
  private watchFile(needsReserve: boolean): void {
    const { clock, disk } = this.options;
    if (disk.findOutsideChange === undefined || this.isClosed) return;
    this.fileTimer = after(inBackground(clock), FILE_CHECK_MS, () => void this.checkFile(needsReserve));
  }

  private async checkFile(needsReserve: boolean): Promise<void> {
    if (!this.isIdle()) return this.watchFile(needsReserve);
    const change = (await this.options.disk.findOutsideChange?.()) ?? null;
    if (change !== null) this.fail(new DiskError("disk-failed", change));
    else if (needsReserve) void this.reserve();
    this.watchFile(change !== null);
  }

  private seekSpace(): void {
    if (this.isIdle() && !this.reclaim() && !this.isProbing) void this.probe();
  }

  private async probe(): Promise<void> {
    const { disk, format } = this.options;
    this.isProbing = true;
    if (disk.reserve === undefined) {
      const incarnationState = this.owner.life();
      this.probeWrite = this.start(
        format.life(incarnationState),
        incarnationState,
        () => (this.isProbing = false),
      );
      return;
    }
    const hasSpace = await disk.reserve.hasSpaceFor(
      Math.min(PROBE_BYTES.max, Math.max(PROBE_BYTES.min, this.rejectedBytes)),
    );
    this.isProbing = false;
    if (hasSpace && this.isFull && this.isIdle()) this.noteWritable();
  }

  private noteWritable(): void {
    this.isBroken = this.isFull = false;
    this.spaceTimer?.cancel();
    this.spaceTimer = null;
    this.owner.onWritable?.();
  }

  /** Whether a rewrite could begin now. */
  private isIdle(): boolean {
    return !this.isRewriting && !this.isBroken && !this.isClosed;
  }

  private liveSize(): LiveSize {
    const live = this.owner.liveSize?.() ?? NO_SIZE;
    const { policyEntries } = this.options;
    if (policyEntries === undefined || policyEntries.bytes === 0) return live;
    return { size: live.size + policyEntries.texts.length, bytes: live.bytes + policyEntries.bytes };
  }

  private nowMs(): number {
    return this.options.clock.now().monoMs;
  }

  private isMostlyLive(): boolean {
    const { bytes } = this.space;
    return bytes > ASIDE_BYTES_MIN && bytes < (this.owner.liveBytes?.() ?? 0);
  }

  private settle(write: Write, end: WriteEnd): void {
    this.unsettled.delete(write);
    if (end === "kept" && write.records.length > 0) this.recordWrites++;
    // The rewrite that keeps a parked write has a later state.
    const wasParked = this.parked.delete(write);
    if (write.patched !== null) this.patches.end(write.patched, end === "kept");
    if (write === this.incarnationWrite) this.incarnationWrite = null;
    if (write.incarnationState !== null && end === "kept" && !wasParked)
      this.keptIncarnation = write.incarnationState;
    for (const done of write.waiting) done(end);
    // Nobody may ask again, yet it must become known some time.
    if (write.incarnationState !== null && end === "full" && write !== this.probeWrite) this.startMending();
  }

  private fail(error: unknown): void {
    if (this.isClosed) return;
    this.isBroken = true;
    this.owner.onFailure(error);
    const failed = [...this.unsettled];
    this.unsettled.clear();
    for (const write of failed) this.settle(write, "failed");
    this.startMending();
    void this.mend();
  }

  private async compact(isLong = this.space.bytes > ASIDE_BYTES_MIN): Promise<void> {
    const isAside = isLong && this.options.disk.compact !== undefined;
    try {
      await this.rewrite(isAside);
      // Writes that found no space meanwhile are in neither file.
      if (isAside && this.parked.size > 0) return void this.compact(false);
      this.afterRewrite();
    } catch (error) {
      if (!isDiskFull(error)) return this.fail(error);
      // In the background, a rewrite also needs space for all appends that arrive meanwhile.
      if (isAside && this.options.disk.reserve !== undefined && this.isIdle())
        return void this.compact(false);
      // The old file goes on, and may have space for appends.
      this.resolveParked();
      if (this.isFull && this.isIdle() && !this.isProbing) void this.probe();
    }
  }

  private async mend(): Promise<void> {
    if (this.isRewriting) return;
    if (this.isBroken) {
      try {
        await this.rewrite();
      } catch (error) {
        if (!this.isClosed) this.owner.onFailure(error);
        return;
      }
    }
    this.keepLife((end) => {
      if (end === "kept") this.stopMending();
    });
  }

  private startMending(): void {
    if (this.isClosed) return;
    const { clock, retryMs, retryMsMax, random } = this.options;
    const backoff = { clock: inBackground(clock), firstMs: retryMs, maxMs: retryMsMax, random };
    this.mending ??= new Backoff(backoff, () => void this.mend());
  }

  private stopMending(): void {
    this.mending?.cancel();
    this.mending = null;
  }
}

/** Null when all went well. */
function failureOf(work: Promise<unknown>): Promise<{ readonly reason: unknown } | null> {
  return work.then(
    () => null,
    (reason: unknown) => ({ reason }),
  );
}

/** Of one node: everything but its name and number may change. */
function isSame(a: IncarnationState, b: IncarnationState | null): boolean {
  // A change of membership makes a new object.
  if (b === null || a.membership !== b.membership || a.policyState !== b.policyState) return false;
  if (a.cluster !== b.cluster) return false;
  if (a.isWhole !== b.isWhole || a.promised !== b.promised || a.known.length !== b.known.length) return false;
  return a.known.every(({ node, incarnation }, place) => {
    const other = b.known[place];
    return other?.node === node && other.incarnation === incarnation;
  });
}

/** The entries of a rewritten log. */
function* partsOf(
  format: LogFormat,
  incarnationState: IncarnationState,
  records: Iterable<CacheRecord>,
  isVote: (record: CacheRecord) => boolean,
  underWay: readonly CacheRecord[],
  changes: readonly EntriesChange[],
): Generator<Uint8Array> {
  yield format.life(incarnationState);
  for (const change of changes) yield format.entries(change);
  let votes: number[] = [];
  let written = 0;
  for (const record of records) {
    yield format.record(record);
    if (isVote(record)) votes.push(signOf(record));
    if (++written % VOTES_MAX !== 0 || votes.length === 0) continue;
    yield format.life({ ...incarnationState, votes });
    votes = [];
  }
  if (votes.length > 0) yield format.life({ ...incarnationState, votes });
  for (const record of underWay) yield format.record(record);
}
