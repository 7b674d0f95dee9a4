import { inBackground, ms } from "@phyxius/clock";
import type { Pulls } from "./pulls.ts";
import type { PolicyKit } from "../policy-kit.ts";

/**
 * Copies all newer records that the peer holds at this moment, and calls back when they are stored.
 * @returns a function that cancels the copy, for when the peer is gone. Records received so far are kept.
 */
export function takeAll(
  {
    clock,
    timing,
    onStop,
  }: Pick<PolicyKit, "clock" | "onStop"> & { readonly timing: { readonly retryMsMax: number } },
  pulls: Pulls,
  peer: string,
  onTaken: () => void,
): () => void {
  // Resend the request while the pull makes no progress.
  const retries = inBackground(clock).interval(ms(timing.retryMsMax), () => pulls.urge(peer));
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
