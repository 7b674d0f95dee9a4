/**
 * The size of a log's live data, from which `LogSpace` decides when to compact and how much space to reserve.
 */

export interface LiveSize {
  readonly size: number;
  /** The UTF-8 length of all values and their keys. */
  readonly bytes: number;
}

/** A log is compacted when it exceeds this many times its last compacted size, plus the slack. */
const GROWTH_MAX = 2;
/**
 * When disk space is short, a compaction is worthwhile once the log has grown, or the live data has shrunk,
 * by this fraction of its size at the last compaction.
 */
const CHANGE_MIN = 1 / 16;
/**
 * The assumed size of an entry besides its key and value, until a rewrite of at least `recordsMin` records
 * has measured it.
 */
const OVERHEAD = { bytes: 64, recordsMin: 16 };
/**
 * The size of the reserved disk space. It is `factor` times the live data, and is resized when that data has
 * grown by the factor `growsAt`. The base reserve is enough for `smallBytes` of data.
 */
const RESERVE = { factor: 1.25, growsAt: 1.125, smallBytes: 16_384 };
/**
 * After a compaction, pause this many times its duration, so that compactions on a full disk take about a
 * tenth of the time.
 */
const PAUSE_FACTOR = 10;
/**
 * After a failed compaction, the pause before the next attempt ends early if the live data shrinks below this
 * fraction of its size at the failure.
 */
const PAUSE_ENDS_AT = 1 / 4;

export class LogSpace {
  /** The length of the log, including appends in flight. */
  bytes = 0;
  private compactedBytes = 0;
  /** The size of the last compacted file, without the appends that arrived during the compaction. */
  private writtenBytes = 0;
  private overheadBytes = OVERHEAD.bytes;
  /**
   * The estimated size of the live data at the last successful rewrite of the log. The next two fields hold
   * the same estimate at the last attempted rewrite, and at the last reservation of disk space.
   */
  private liveAtRewrite = 0;
  private liveAtAttempt = 0;
  private liveAtReservation = 0;
  private bytesAtAttempt = 0;
  private hasFailed = false;
  private pausedUntilMs = -Infinity;
  private readonly slackBytes: number;
  private readonly pauseMsMin: number;

  constructor({ slackBytes, retryMs }: { readonly slackBytes: number; readonly retryMs: number }) {
    this.slackBytes = slackBytes;
    this.pauseMsMin = retryMs;
  }

  /** Whether the log is due for a compaction even on a disk with plenty of space. */
  isOvergrown(): boolean {
    return this.bytes > this.compactedBytes * GROWTH_MAX + this.slackBytes;
  }

  /** Whether the last compaction failed for lack of space so recently that another would fail too. */
  isPaused(live: LiveSize, nowMs: number): boolean {
    return (
      this.hasFailed &&
      this.bytes <= this.bytesAtAttempt * GROWTH_MAX &&
      nowMs < this.pausedUntilMs &&
      this.estimate(live) >= this.liveAtAttempt * PAUSE_ENDS_AT
    );
  }

  /**
   * Whether compacting the log may free enough disk space to be worth its cost. This applies when disk space
   * is short.
   */
  mayReclaim(live: LiveSize, nowMs: number): boolean {
    if (this.isPaused(live, nowMs)) return false;
    if (this.hasFailed || this.bytes > this.writtenBytes * (1 + CHANGE_MIN)) return true;
    return this.estimate(live) < this.liveAtRewrite * (nowMs < this.pausedUntilMs ? 1 - CHANGE_MIN : 1);
  }

  /** @param writtenBytes the length of the new file; null if the disk had no space for it */
  noteRewrite(
    live: LiveSize,
    writtenBytes: number | null,
    { beganMs, endedMs }: { beganMs: number; endedMs: number },
  ): void {
    this.hasFailed = writtenBytes === null;
    this.pausedUntilMs = endedMs + Math.max(this.pauseMsMin, PAUSE_FACTOR * (endedMs - beganMs));
    if (writtenBytes !== null) {
      if (live.size >= OVERHEAD.recordsMin)
        this.overheadBytes = Math.max(0, writtenBytes - live.bytes) / live.size;
      this.compactedBytes = this.bytes;
      this.writtenBytes = writtenBytes;
      this.liveAtRewrite = this.estimate(live);
    }
    this.bytesAtAttempt = this.bytes;
    this.liveAtAttempt = this.estimate(live);
  }

  hasOutgrownReserve(live: LiveSize): boolean {
    return this.estimate(live) > Math.max(RESERVE.smallBytes, this.liveAtReservation * RESERVE.growsAt);
  }

  nextReservation(live: LiveSize): { readonly bytes: number; readonly bytesMin: number } {
    const bytesMin = (this.liveAtReservation = this.estimate(live));
    return { bytes: bytesMin > RESERVE.smallBytes ? Math.ceil(bytesMin * RESERVE.factor) : 0, bytesMin };
  }

  private estimate({ size, bytes }: LiveSize): number {
    return bytes + size * this.overheadBytes;
  }
}
