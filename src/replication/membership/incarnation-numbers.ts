import type { Clock } from "@phyxius/clock";
import { hashText } from "../../base/hash.ts";

/** The count of incarnation numbers per millisecond. The numbers stay below 2^53 until the year 2248. */
const PER_MS = 1024;
/**
 * The last incarnation number of each millisecond is never given to a running node. It is reserved for
 * marking a node as dead: see `endOf`.
 */
const END = PER_MS - 1;
/** Incarnation numbers below this come from a counter rather than from the clock. */
const TIMED_MIN = 1e12;

/** Returns the number for an incarnation that begins now. It is always greater than `above`. */
export type NextIncarnation = (above: number) => number;

/**
 * Derives incarnation numbers from the wall clock, so that they increase without being stored. The low bits
 * hash the monotonic clock, to avoid repeats after the wall clock is set back. A number that is too low is
 * detected when peers know a later one.
 */
export function createNextIncarnation(node: string, clock: Clock): NextIncarnation {
  return (above) => {
    const { wallMs, monoMs } = clock.now();
    const number = Math.max(0, Math.trunc(wallMs)) * PER_MS + (hashText(`${node} ${monoMs}`) % END);
    // Return at least 2, because 1 means a node's very first start when incarnations are numbered by a
    // counter.
    const next = Math.max(number, above + 1, 2);
    return Math.min(Number.MAX_SAFE_INTEGER, isEnd(next) ? next + 1 : next);
  };
}

/**
 * Returns a special incarnation number that marks `incarnation` as dead. It exceeds that incarnation and all
 * that have begun so far. If the node is in fact alive, it discards its state and starts a later incarnation
 * when it learns of this number.
 */
export function endOf(incarnation: number, clock: Clock): number {
  const begun = Math.max(incarnation + 1, Math.trunc(clock.now().wallMs) * PER_MS, TIMED_MIN);
  return Math.floor(begun / PER_MS) * PER_MS + END;
}

export function isEnd(incarnation: number): boolean {
  return incarnation >= TIMED_MIN && incarnation % PER_MS === END;
}
