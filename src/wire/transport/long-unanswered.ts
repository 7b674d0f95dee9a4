import type { Clock } from "@phyxius/clock";
import type { Rpc } from "./rpc.ts";

/**
 * No request should stay open longer than this without being reissued, except tree comparisons, which rotate
 * among the peers.
 */
const LONG_MS = 2200;

/**
 * Returns a leak check that counts old unanswered requests. Requests have no timestamps, so the check
 * remembers the last request number at each of its calls.
 * @param turnsMs returns how long it takes to compare Merkle trees with every peer once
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
