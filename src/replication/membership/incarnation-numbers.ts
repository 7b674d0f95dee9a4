import type { Clock } from "@phyxius/clock";
import { hashText } from "../../base/hash.ts";

/** So many numbers there are for incarnations that begin in one millisecond. What is left of 2^53 lasts until the year 2248. */
const PER_MS = 1024;
/** The last of them is for incarnations that nobody lives: see `endOf`. */
const END = PER_MS - 1;
/** Below it are incarnations that were counted. */
const TIMED_MIN = 1e12;

/** Gives the number of an incarnation that begins now: a later one than the given one in any case. */
export type NextIncarnation = (above: number) => number;

/**
 * Numbers of incarnations that nobody has to choose or remember: by the wall clock, so that a later incarnation has a higher one, and
 * by what a monotonic clock shows of fractions, for wall clocks that were set back. A number that is too low all the same
 * is found out when peers know a later incarnation.
 */
export function createNextIncarnation(node: string, clock: Clock): NextIncarnation {
  return (above) => {
    const { wallMs, monoMs } = clock.now();
    const number = Math.max(0, Math.trunc(wallMs)) * PER_MS + (hashText(`${node} ${monoMs}`) % END);
    // 1 is for the first of incarnations that are counted.
    const next = Math.max(number, above + 1, 2);
    return Math.min(Number.MAX_SAFE_INTEGER, isEnd(next) ? next + 1 : next);
  };
}

/**
 * The number by which an incarnation is declared over though nobody knows that it is: above it, and above all that began by now.
 * Whoever has lived on goes on in a later incarnation, when it hears of it, and has forgotten everything.
 */
export function endOf(incarnation: number, clock: Clock): number {
  const begun = Math.max(incarnation + 1, Math.trunc(clock.now().wallMs) * PER_MS, TIMED_MIN);
  return Math.floor(begun / PER_MS) * PER_MS + END;
}

export function isEnd(incarnation: number): boolean {
  return incarnation >= TIMED_MIN && incarnation % PER_MS === END;
}
