import type { Clock } from "@phyxius/clock";
import type { Hooks } from "./hooks.ts";
import { StartTimes } from "./start-times.ts";

/**
 * How long an old record may stay in flight, as a share of the grace period. It must not arrive after the
 * tombstone that replaced it is dropped, which takes half the grace period (see `tombstone-collection.ts`).
 * The remaining eighth is for message delay.
 */
export const IN_FLIGHT = {
  /** The time from the start of an operation to its last request. */
  operation: 1 / 4,
  /** The time from the end of a read to the last write that repairs an outdated replica. */
  lateAnswers: 1 / 8,
  /**
   * The time from the start of a write to the last delivery of its hint, the copy kept for an unreachable
   * replica.
   */
  hint: 3 / 8,
} as const;

/** Tracks this node's unfinished work that may still send a record to a replica. */
export interface InFlight {
  /**
   * Adds a source of work.
   * @param oldest returns the monotonic start time of its oldest unfinished item, or Infinity
   */
  include(oldest: () => number): void;
  /** Records work that began at `sinceMs`. Returns a function to call when it ends. */
  begin(sinceMs: number): () => void;
  /** When the oldest unfinished work began, or Infinity if there is none. */
  oldestMs(): number;
}

/**
 * Work that lasts longer than this counts as a leak. The longest normal work is a long poll of
 * `followChanges`, which gets a response after one second or times out after three.
 */
const LONG_MS = 4000;

export function createInFlight(clock: Pick<Clock, "now">, hooks: Pick<Hooks, "holds"> = {}): InFlight {
  const kinds: (() => number)[] = [];
  const begun = new StartTimes();
  let isAhead = false;
  hooks.holds?.("questions and loads under way for long", () =>
    begun.countBefore(clock.now().monoMs - LONG_MS),
  );
  // A start time in the future comes from the wrong clock. Tombstone collection would not wait for such work,
  // and would drop tombstones too early.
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
