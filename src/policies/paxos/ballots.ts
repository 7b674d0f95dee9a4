import type { Clock } from "@phyxius/clock";
import { HybridClock } from "../../replication/quorum/hybrid-clock.ts";

/** Wall clock readings are capped at this value, so that counters stay exact integers. */
const WALL_MS_MAX = 4_000_000_000_000;

export interface Ballots {
  /** Returns a counter above all that this node has issued or seen. */
  next(): number;
  readonly note: (counter: number) => void;
}

/**
 * Ballot counters follow the wall clock, so a later proposer usually has the higher ballot and avoids a
 * rejection. Safety does not depend on the clock.
 */
export function createBallots(clock: Clock): Ballots {
  const stamps = new HybridClock({
    nowMs: () => Math.min(clock.now().wallMs, WALL_MS_MAX),
    aheadMsMax: Number.POSITIVE_INFINITY,
  });
  return { next: () => stamps.next(), note: (counter) => void stamps.observe(counter) };
}
