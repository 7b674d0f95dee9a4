import { at } from "./columns.ts";
import { FOUND_VALUE, type TransactionLog } from "./transaction-log.ts";
import { findWriters, isWrite, NOBODY, type Writers } from "./writers.ts";

/** What a transaction did to a key before, and whether it wrote it again later. */
export interface SameKey {
  /** The part before it of the same transaction on the same key, or -1. */
  readonly previous: Int32Array;
  /** 1 for a write that its own transaction replaced or added to. */
  readonly isIntermediate: Uint8Array;
}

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

/** No part, as those of `writers.ts`. */
const REPEATED = -3;
const NEVER = Number.POSITIVE_INFINITY;

/** What a log shows of who wrote what, before any judgement. */
export interface Evidence extends SameKey {
  readonly log: TransactionLog;
  readonly writers: Writers;
  /** The order of the appends to each key that is a list. */
  readonly listOrders: readonly (ListOrder | undefined)[];
  /**
   * 1 for a transaction that took place: it says so, or somebody saw what it wrote. One whose end nobody knows may as
   * well not have happened.
   */
  readonly isCommitted: Uint8Array;
}

export function gatherEvidence(log: TransactionLog): Evidence {
  const writers = findWriters(log);
  const isCommitted = Uint8Array.from(log.results, (result) => Number(result === "ok"));
  const see = (part: number): void => {
    if (part < 0) return;
    const owner = at(log.owners, part);
    if (log.results[owner] === "indeterminate") isCommitted[owner] = 1;
  };
  const listOrders = orderLists(log, writers);
  for (const order of listOrders) order?.writers.forEach(see);
  for (const [key, list] of log.otherLists.entries()) {
    const own = log.otherListKeys[key] as number;
    for (const value of list) see(writers.find(own, value));
  }
  for (let part = 0; part < log.kinds.length; part++) {
    if (at(log.kinds, part) === FOUND_VALUE) see(writers.find(at(log.keys, part), at(log.values, part)));
  }
  return { log, writers, listOrders, isCommitted, ...linkSameKeys(log) };
}

/** Whether a part is a write that never took effect. */
export function isAborted({ log }: Evidence, part: number): boolean {
  return part > NOBODY && log.results[at(log.owners, part)] === "fail";
}

function orderLists(log: TransactionLog, writers: Writers): (ListOrder | undefined)[] {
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

function linkSameKeys({ kinds, keys, owners, keyNames }: TransactionLog): SameKey {
  const previous = new Int32Array(kinds.length).fill(-1);
  const isIntermediate = new Uint8Array(kinds.length);
  const latest = new Int32Array(keyNames.length).fill(-1);
  const latestWrite = new Int32Array(keyNames.length).fill(-1);
  for (let part = 0; part < kinds.length; part++) {
    const key = at(keys, part);
    const owner = at(owners, part);
    const before = latest[key] as number;
    if (before !== -1 && at(owners, before) === owner) previous[part] = before;
    latest[key] = part;
    if (!isWrite(at(kinds, part))) continue;
    const written = latestWrite[key] as number;
    if (written !== -1 && at(owners, written) === owner) isIntermediate[written] = 1;
    latestWrite[key] = part;
  }
  return { previous, isIntermediate };
}
