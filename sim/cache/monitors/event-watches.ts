/** Checks the events that a node writes to its audit log. */
import { type Cache, type CacheEvent, DEFAULT_TIMING, edgeOf } from "../../../src/index.ts";
import type { Gauge } from "../../engine/contract/accounts.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { SeenNode } from "./cluster-view.ts";

/** Texts that come of a value which nobody has thought of. */
const SLIPS = /\bundefined\b|\bNaN\b|\[object /;

/**
 * Follows what one incarnation of a node reports each operation: all of it is about the same key, and it ends as what it began as. Each
 * event returns what is wrong, or null.
 */
export function createTrailWatch(): (event: CacheEvent) => string | null {
  const begun = new Map<string, { readonly type: string; readonly key: string }>();
  return (event) => {
    const { type, operation } = event;
    if ("error" in event && SLIPS.test(event.error)) return `${type} says "${event.error}"`;
    if (operation === null) return null;
    const { key } = event;
    const edge = edgeOf(type);
    const start = begun.get(operation);
    if (edge === "start") begun.set(operation, { type, key });
    if (start === undefined) return null;
    if (edge === "end") begun.delete(operation);
    if (start.key !== key) return `${operation} began with "${start.key}", and ${type} is about "${key}"`;
    return edge === "end" && kindOf(start.type) !== kindOf(type)
      ? `${operation} began as a ${kindOf(start.type)}, and ended with ${type}`
      : null;
  };
}

/** The second word of a type of events, such as "get" of "cache.get.hit". */
function kindOf(type: string): string {
  const start = type.indexOf(".") + 1;
  const end = type.indexOf(".", start);
  return type.slice(start, end < 0 ? undefined : end);
}

export interface AuditTail {
  note(event: CacheEvent): void;
  gauge(cache: Pick<Cache, "getAuditLog">): Gauge;
}

/**
 * Compares the audit log of a node with the events that it has emitted.
 * @param entriesMax how many entries the node keeps: the last ones
 */
export function createAuditTail(entriesMax: number): AuditTail {
  let reported: CacheEvent[] = [];
  return {
    note(event) {
      reported.push(event);
      // Not every time, as that would take longer than the log itself.
      if (reported.length >= 2 * entriesMax) reported = reported.slice(-entriesMax);
    },
    gauge(cache) {
      const last = reported.slice(-entriesMax);
      const kept = cache.getAuditLog();
      const wrong = last.filter(
        ({ type, operation }, place) => kept[place]?.type !== type || kept[place].operation !== operation,
      );
      const level = Math.max(wrong.length, kept.length - last.length);
      return { name: "entries that the audit log lacks or has in another place", level, max: 0 };
    },
  };
}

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

/** A node restarts a background process that throws, and that hides the mistake. Returns what is wrong, unless a fault has done it. */
export function failedByItself(event: CacheEvent): string | null {
  if (event.type !== "cache.background.failure" || event.error.endsWith("was made to fail")) return null;
  return `the background process "${event.process}" threw an error: ${event.error}`;
}
