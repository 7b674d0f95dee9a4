/**
 * The position of an entry in the log is the counter of its record's version: the term in the high bits, the
 * index in the low ones.
 */
import type { Json } from "../../base/messages.ts";
import { isCount } from "../../replication/policy-bodies.ts";

/** The number of log positions in each term. A leader that has used them all starts the next term. */
const ENTRIES_PER_TERM = 1_048_576;
/** Wall clock readings are capped at this value, so that counters stay exact integers. */
const WALL_MS_MAX = 4_000_000_000_000;
const TERMS_MAX = 32;

/**
 * Whether a value from a peer is a valid term, which must be small enough that all its log positions are safe
 * integers.
 */
export function isTerm(value: Json | undefined): value is number {
  return isCount(value) && Number.isSafeInteger(startOf(value + 1));
}

export function termOf(counter: number): number {
  return Math.floor(counter / ENTRIES_PER_TERM);
}

/** Returns the position just before the term's first entry. */
export function startOf(term: number): number {
  return term * ENTRIES_PER_TERM;
}

/**
 * The term that corresponds to a wall clock time, using 1024 version counters per millisecond as the `paxos`
 * policy does. Deriving terms from the clock keeps versions growing even if all nodes lose their memory.
 */
export function termAt(wallMs: number): number {
  return termOf(Math.min(wallMs, WALL_MS_MAX) * 1024);
}

/**
 * The commit index of each recent term of one group, as far as this node knows. Missing knowledge only causes
 * extra writes.
 */
export class Commits {
  private readonly byTerm = new Map<number, number>();

  has(counter: number): boolean {
    return counter <= (this.byTerm.get(termOf(counter)) ?? -1);
  }

  note(counter: Json | undefined): void {
    const { byTerm } = this;
    if (!isCount(counter) || counter % ENTRIES_PER_TERM === 0 || this.has(counter)) return;
    byTerm.set(termOf(counter), counter);
    if (byTerm.size > TERMS_MAX) byTerm.delete(Math.min(...byTerm.keys()));
  }

  all(): number[] {
    return [...this.byTerm.values()];
  }
}
