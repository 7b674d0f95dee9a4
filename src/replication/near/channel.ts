/**
 * The position of a replica's invalidation stream. With it, a node that has near copies detects missed
 * invalidations.
 */
export interface ChannelState {
  /** The replica's incarnation. `channel` is the id that this incarnation has given the stream. */
  readonly incarnation: number;
  readonly channel: number;
  readonly sequence: number;
}

export class ReplicaChannel {
  /**
   * Increases whenever invalidations may have been missed. The replica's confirmations from earlier epochs
   * then no longer count.
   */
  epoch = 0;
  /** When the replica's lease on this node's copies expires, on the monotonic clock. */
  validUntilMs = Number.NEGATIVE_INFINITY;
  private heard: ChannelState | null = null;
  private readonly onLost: () => void;

  /** @param onLost called whenever the replica's confirmations of existing near copies become invalid */
  constructor(onLost: () => void = () => {}) {
    this.onLost = onLost;
  }

  /**
   * Handles a replica's response, and returns false if it is outdated.
   * @param validUntilMs the end of the lease, counted from when the request was sent, since the response may
   * be that old
   */
  answered(now: ChannelState, validUntilMs: number): boolean {
    const { heard } = this;
    const isSame = heard !== null && heard.incarnation === now.incarnation && heard.channel === now.channel;
    if (isSame && now.sequence < heard.sequence) return false;
    if (heard !== null && !isSame && isOlder(now, heard)) return false;
    if (!isSame || now.sequence > heard.sequence) this.lose();
    this.heard = now;
    this.validUntilMs = Math.max(this.validUntilMs, validUntilMs);
    return true;
  }

  /** Handles an invalidation. Returns true if no earlier one is missing. */
  noteInvalidation(now: ChannelState): boolean {
    const { heard } = this;
    if (heard === null || heard.incarnation !== now.incarnation || heard.channel !== now.channel)
      return false;
    if (now.sequence <= heard.sequence) return true;
    const isNext = now.sequence === heard.sequence + 1;
    if (!isNext) this.lose();
    this.heard = now;
    return isNext;
  }

  /**
   * Invalidates this replica's confirmations of all near copies, because an invalidation may have been
   * missed.
   */
  lose(): void {
    this.epoch++;
    this.validUntilMs = Number.NEGATIVE_INFINITY;
    this.onLost();
  }
}

function isOlder(a: ChannelState, b: ChannelState): boolean {
  return a.incarnation < b.incarnation || (a.incarnation === b.incarnation && a.channel < b.channel);
}
