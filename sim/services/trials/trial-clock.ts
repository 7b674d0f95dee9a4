import { WALL_START_MS } from "../../engine/world/clocks/machine-clock.ts";

export const DAY_MS = 86_400_000;

/**
 * The wall-clock start time of this thread's current run, and how much time it has skipped. Each run sets
 * both.
 */
export const trialClock = { startMs: WALL_START_MS, skippedMs: 0 };
