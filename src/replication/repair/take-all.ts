import { type Clock, inBackground, ms } from "@phyxius/clock";
import type { Pulls } from "./pulls.ts";

export interface TakeAllOptions {
  readonly clock: Clock;
  /** The interval at which the request is resent while the pull makes no progress. */
  readonly retryMs: number;
  readonly onStop: (end: () => void) => void;
}

/**
 * Copies all newer records that the peer holds at this moment, and calls back when they are stored.
 * @returns a function that cancels the copy, for when the peer is gone. Records received so far are kept.
 */
export function takeAll(
  pulls: Pulls,
  peer: string,
  { clock, retryMs, onStop }: TakeAllOptions,
  onTaken: () => void,
): () => void {
  const retries = inBackground(clock).interval(ms(retryMs), () => pulls.urge(peer));
  onStop(() => retries.cancel());
  pulls.beginAnew(peer, () => {
    retries.cancel();
    onTaken();
  });
  return () => {
    retries.cancel();
    pulls.giveUp(peer);
  };
}
