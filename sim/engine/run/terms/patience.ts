/** A term stops waiting for a leader after this multiple of the longest election so far. */
const FACTOR = 3;

/**
 * Learns how long a protocol takes to elect a leader, so that a term need not wait long for an election that its partition does
 * not cause.
 */
export class ElectionTimeout {
  private longestMs = 0;
  private hasTriedFailover = false;

  /**
   * How long a term waits for an election. There is no limit until one failover has been tried, because the first leader may have
   * been appointed without any election timeout.
   */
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
