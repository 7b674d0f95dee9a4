import { at } from "./columns.ts";
import { FOUND_VALUE, type TransactionLog } from "./transaction-log.ts";
import { findWriters, isWrite, NOBODY, type Writers } from "./writers.ts";

/** Links between the reads and writes ("parts") that one transaction made on the same key. */
export interface SameKey {
  /** For each part, the previous part of the same transaction on the same key, or -1. */
  readonly previous: Int32Array;
  /** 1 for a write that its own transaction later overwrote or appended to. */
  readonly isIntermediate: Uint8Array;
}

/**
 * The order of the appends to a key. Appended values are unique, so one read reveals the order of all appends
 * that it saw.
 */
export interface ListOrder {
  /**
   * For each element, the part that appended it, or `NOBODY`, `SEVERAL`, or `REPEATED` for a duplicate of an
   * earlier element.
   */
  readonly writers: Int32Array;
  /**
   * The index of the list's first element that an aborted transaction appended. `unwrittenAt` and
   * `repeatedAt` are the same for an element that nobody wrote and for a duplicate. Each is `Infinity` if
   * there is no such element.
   */
  readonly abortedAt: number;
  readonly unwrittenAt: number;
  readonly repeatedAt: number;
}

/**
 * Marks a list element that duplicates an earlier one. It takes the place of the writer's index, like
 * `NOBODY` and `SEVERAL` in `writers.ts`.
 */
const REPEATED = -3;
const NEVER = Number.POSITIVE_INFINITY;

/** Indexes of who wrote what, derived from a transaction log before any anomalies are searched for. */
export interface Evidence extends SameKey {
  readonly log: TransactionLog;
  readonly writers: Writers;
  /** The order of the appends to each key that holds a list. */
  readonly listOrders: readonly (ListOrder | undefined)[];
  /**
   * 1 for a transaction that is known to have committed: it succeeded, or another one read its write. Any
   * other indeterminate transaction can be assumed not to have happened.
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
