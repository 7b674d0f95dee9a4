import { type CacheEvent, DEFAULT_TIMING } from "../../../src/index.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { SeenNode } from "./cluster-view.ts";

/** Which period each kind of work has. */
const TIMINGS = { health: "healthMs", statistics: "statisticsMs" } as const;

type Work = keyof typeof TIMINGS;

const WORKS: { readonly [Type in CacheEvent["type"]]?: Work } = {
  "cache.health_check.completed": "health",
  "cache.stats.snapshot": "statistics",
};

/** Clocks show whole microseconds, and timers end up to a millisecond later. */
const TICK_MS = 1;

/**
 * Follows when one incarnation of a node does what it does again and again. What comes too often costs others, and what comes too rarely
 * finds out too late. A machine that stands still is late, and never early.
 *
 * @returns what to call with each event of the node, which returns what is wrong, if anything
 */
export function createRhythmWatch(
  { id, clock }: Pick<SeenNode, "id" | "clock">,
  { timing = {}, faults }: Pick<Plan, "timing" | "faults">,
): (event: CacheEvent) => string | null {
  const lastMs = new Map<string, number>();
  const standsStill = faults.some(({ kind }) => !kind.startsWith("crash") && kind !== "partition");
  return (event) => {
    // It begins anew, somewhere within a period.
    if (event.type === "cache.background.restarted") lastMs.delete(event.process);
    const work = WORKS[event.type];
    if (work === undefined) return null;
    const { monoMs } = clock.now();
    const everyMs = timing[TIMINGS[work]] ?? DEFAULT_TIMING[TIMINGS[work]];
    const passedMs = monoMs - (lastMs.get(work) ?? monoMs - everyMs);
    lastMs.set(work, monoMs);
    const isLate = !standsStill && passedMs > 2 * everyMs;
    if (passedMs >= everyMs - TICK_MS && !isLate) return null;
    return `${id} did the work "${work}" again after ${Math.round(passedMs)} ms, and not after ${everyMs} ms`;
  };
}
