import { at } from "./columns.ts";
import { type SameKey, linkSameKeys } from "./same-key.ts";
import { FOUND_VALUE, type TransactionLog } from "./transaction-log.ts";
import { findWriters, NOBODY, type Writers } from "./writers.ts";
import { type ListOrder, orderLists } from "./list-order.ts";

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
