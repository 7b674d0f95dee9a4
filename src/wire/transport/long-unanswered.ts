import type { Clock } from "@phyxius/clock";
import type { Rpc } from "./rpc.ts";

/** Longer than anything asks without asking again, but for comparisons: those with a peer are made in turn with all others. */
const LONG_MS = 2200;

/**
 * Counts the requests that were made long ago and still wait. Nobody notes when they were made, so this compares with what it was
 * called when it was called before.
 * @param turnsMs how long it takes to compare with everybody once
 */
export function createLongUnanswered(
  clock: Pick<Clock, "now">,
  rpc: Pick<Rpc, "lastRequest" | "unansweredUpTo">,
  turnsMs: () => number = () => 0,
): () => number {
  const calls: { readonly atMs: number; readonly lastRequest: number }[] = [];
  return () => {
    const atMs = clock.now().monoMs;
    const { lastRequest } = rpc;
    calls.push({ atMs, lastRequest });
    const untilMs = atMs - LONG_MS - turnsMs();
    return rpc.unansweredUpTo(calls.findLast((call) => call.atMs <= untilMs)?.lastRequest ?? 0, atMs);
  };
}
