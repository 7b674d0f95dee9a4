/**
 * A hybrid logical clock: timestamps that follow the wall clock and respect causality.
 *
 * S. Kulkarni, M. Demirbas, D. Madappa, B. Avva, M. Leone, "Logical physical clocks" (OPODIS 2014). The
 * physical part is the highest wall time that the node has seen, and the logical part orders timestamps
 * within it. As the paper suggests, both share one number: milliseconds times 1024 plus the logical part,
 * which overflows into the next millisecond. Timestamps are exact until the year 2248, and serve as the
 * counter of a `Version`, whose node and incarnation break ties.
 */

const STAMPS_PER_MS = 1024;

export interface HybridClockOptions {
  readonly nowMs: () => number;
  /**
   * Returns what the wall clock would show had it never been set back, so that timestamps from before such a
   * step are still accepted. Default: `nowMs`.
   */
  readonly latestMs?: (() => number) | undefined;
  /** How far ahead of this node's wall clock a stamp may be, in milliseconds. */
  readonly aheadMsMax: number;
}

export class HybridClock {
  private readonly nowMs: () => number;
  private readonly latestMs: () => number;
  private readonly aheadMsMax: number;
  private last = 0;

  constructor({ nowMs, latestMs = nowMs, aheadMsMax }: HybridClockOptions) {
    this.nowMs = nowMs;
    this.latestMs = latestMs;
    this.aheadMsMax = aheadMsMax;
  }

  /** Returns a timestamp above all that this clock has issued or seen, and no earlier than the wall clock. */
  next(): number {
    this.last = Math.max(this.last + 1, stampAt(this.nowMs()));
    return this.last;
  }

  /**
   * Advances the clock to a remote timestamp. Returns false and ignores it if it is implausibly far ahead of
   * the wall clock, since one wrong clock would otherwise drag all others along forever.
   */
  observe(stamp: number): boolean {
    if (stamp <= this.last) return true;
    if (stamp >= stampAt(this.latestMs() + this.aheadMsMax + 1)) return false;
    this.last = stamp;
    return true;
  }
}

/** The first stamp of a millisecond; a wall clock before 1970 counts as 1970. */
function stampAt(wallMs: number): number {
  return Math.max(0, Math.floor(wallMs)) * STAMPS_PER_MS;
}
