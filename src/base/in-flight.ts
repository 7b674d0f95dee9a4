import type { Clock } from "@phyxius/clock";
import type { Hooks } from "./hooks.ts";
import { StartTimes } from "./start-times.ts";

/**
 * For how long what is older may still be under way, as a share of the grace, so that nothing comes after what had
 * replaced it was forgotten: between the two lies half the grace, see `tombstone-collection.ts`. What is left, an eighth, a message
 * may take on its way.
 */
export const IN_FLIGHT = {
  /** From the beginning of an operation to the last that it asks replicas for. */
  operation: 1 / 4,
  /** From the end of a read to the last replica that is brought up to what was read. */
  lateAnswers: 1 / 8,
  /** From the beginning of a write to the last time that it is handed to a replica that had missed it. */
  hint: 3 / 8,
} as const;

/** What this node has begun and not ended, as far as it may still ask anybody to store something. */
export interface InFlight {
  /** @param oldest when the first of some kind began of what is left; Infinity for none. Monotonic time. */
  include(oldest: () => number): void;
  /** Something began then. Returns how to say that it is over. */
  begin(sinceMs: number): () => void;
  /** Infinity when nothing is under way. */
  oldestMs(): number;
}

/** Who follows changes always has a question under way. It has an answer after a second, or gives up after three. */
const LONG_MS = 4000;

export function createInFlight(clock: Pick<Clock, "now">, hooks: Pick<Hooks, "holds"> = {}): InFlight {
  const kinds: (() => number)[] = [];
  const begun = new StartTimes();
  let isAhead = false;
  hooks.holds?.("questions and loads under way for long", () =>
    begun.countBefore(clock.now().monoMs - LONG_MS),
  );
  // Whoever takes the time from another clock has never begun, and what replaced it is forgotten too early.
  hooks.holds?.("work that begins in the future", () => (isAhead ? 1 : 0));
  return {
    include: (oldest) => void kinds.push(oldest),
    begin(sinceMs) {
      const place = begun.add(sinceMs);
      return () => begun.remove(place);
    },
    oldestMs() {
      let oldest = begun.oldestMs();
      for (const oldestOfKind of kinds) {
        const sinceMs = oldestOfKind();
        if (sinceMs < Number.POSITIVE_INFINITY && sinceMs > clock.now().monoMs) isAhead = true;
        oldest = Math.min(oldest, sinceMs);
      }
      return oldest;
    },
  };
}

export function oldestOf<T>(begun: Iterable<T>, sinceOf: (one: T) => number): number {
  let oldest = Number.POSITIVE_INFINITY;
  for (const one of begun) oldest = Math.min(oldest, sinceOf(one));
  return oldest;
}
