/** A term stops waiting for a leader after this multiple of the longest election so far. */
const FACTOR = 3;

/**
 * Learns how long a protocol takes to elect a leader, so that a term need not wait long for an election that its partition does
 * not cause.
 */
export class ElectionTimeout {
  private longestMs = 0;
  private hasTriedFailover = false;

  /** The first leader may be appointed without any timeout, so there is no limit until a leader has been cut off once. */
  limitMs(needsElection: boolean): number {
    return needsElection && !this.hasTriedFailover ? Infinity : FACTOR * this.longestMs;
  }

  noteElection(tookMs: number): void {
    this.longestMs = Math.max(this.longestMs, tookMs);
  }

  noteFailoverAttempt(): void {
    this.hasTriedFailover = true;
  }
}
