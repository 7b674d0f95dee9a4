import { at } from "./columns.ts";
import type { TransactionLog } from "./transaction-log.ts";
import { NOBODY, type Writers } from "./writers.ts";

/**
 * The appends to a key, in their order: since no value is appended twice, one read gives the order of all that it saw.
 */
export interface ListOrder {
  /** The part that appended each element; `NOBODY`, `SEVERAL`, or `REPEATED` for one that was there before. */
  readonly writers: Int32Array;
  /** The first element of an aborted transaction, of nobody, and the first that was there before; `Infinity` for none. */
  readonly abortedAt: number;
  readonly unwrittenAt: number;
  readonly repeatedAt: number;
}

export function orderLists(log: TransactionLog, writers: Writers): (ListOrder | undefined)[] {
  const { lists, owners, results } = log;
  return lists.map((list, key) => {
    if (list === undefined) return undefined;
    const parts = new Int32Array(list.length);
    let [abortedAt, unwrittenAt, repeatedAt] = [NEVER, NEVER, NEVER];
    const seen = new Set<number>();
    for (let place = 0; place < list.length; place++) {
      const part = writers.find(key, at(list, place));
      parts[place] = seen.has(part) ? REPEATED : part;
      if (part === NOBODY) unwrittenAt = Math.min(unwrittenAt, place);
      if (part < 0) continue;
      if (results[at(owners, part)] === "fail") abortedAt = Math.min(abortedAt, place);
      if (seen.has(part)) repeatedAt = Math.min(repeatedAt, place);
      seen.add(part);
    }
    return { writers: parts, abortedAt, unwrittenAt, repeatedAt };
  });
}

/** No part, as those of `writers.ts`. */
const REPEATED = -3;
const NEVER = Number.POSITIVE_INFINITY;
