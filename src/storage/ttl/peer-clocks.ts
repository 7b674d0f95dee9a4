/**
 * Estimates the offset between this node's monotonic clock and each peer's, from the timestamps of messages.
 *
 * A peer p stamps each message with its own time b, and this node handles it at its own time c. Whatever the
 * message delay, p's clock shows at least b from then on. So if a value expires at time e on this node's
 * clock, then p's clock, which may run slower by the factor k, shows at that moment at least
 *
 *     b + k (e - c)  =  k e + (b - k c).
 *
 * With this expiry time, the value expires early on p, and never late. The error is the message delay plus
 * the allowance for drift. The best message is the one with the largest b - k c, which was fast and recent.
 * Only that number is kept for each peer.
 *
 * Wall clocks are not used. (This is one bound of the interval that K. Marzullo and S. Owicki keep for the
 * difference of two clocks, in "Maintaining the time in a distributed system", PODC 1983.)
 */
import { slowestRate, TICK_MS } from "./ttl-clock.ts";
import type { PeerClock } from "../../wire/stamp.ts";

export interface PeerClocks {
  /** Returns the peer's clock offset, or null if no message from it has arrived yet. */
  of(peer: string): PeerClock | null;
  /**
   * Updates the peer's clock offset from a message that was sent at `sentMs` on its clock, and is being
   * handled now.
   */
  note(peer: string, incarnation: number, sentMs: number): void;
}

/** @param nowMs this node's monotonic time in milliseconds */
export function createPeerClocks(nowMs: () => number, clockDriftPpm: number): PeerClocks {
  const slowest = slowestRate(clockDriftPpm);
  const clocks = new Map<string, PeerClock>();
  return {
    of: (peer) => clocks.get(peer) ?? null,
    note(peer, incarnation, sentMs) {
      // Add one tick, because this node's clock reading may be rounded down.
      const aheadMs = sentMs - slowest * (nowMs() + TICK_MS);
      const known = clocks.get(peer);
      // A newer incarnation always replaces the offset, because a restart may reset the monotonic clock.
      if (
        known !== undefined &&
        (incarnation < known.incarnation || (incarnation === known.incarnation && aheadMs <= known.aheadMs))
      )
        return;
      clocks.set(peer, { incarnation, aheadMs });
    },
  };
}
