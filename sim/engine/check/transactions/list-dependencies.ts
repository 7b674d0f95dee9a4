import type { DirectFindings } from "./anomalies.ts";
import { at, type Column, createColumn, push } from "./columns.ts";
import { addAllBefore, addEdge, type DependencyGraph, RW, WR, WW } from "./dependency-graph.ts";
import type { Evidence } from "./evidence.ts";
import { APPEND, FOUND_LIST, FOUND_NOTHING } from "./transaction-log.ts";
import { shownKey, shownPart } from "./shown.ts";

const NONE = -1;

/** For each key, the transactions whose appends no read returned. */
export type UnseenAppends = ReadonlyMap<number, readonly number[]>;

/**
 * Adds the dependencies that list operations reveal. Each append precedes the next one (ww) and the reads that end with it (wr),
 * and follows the reads that end just before it (rw). Appends that no read returned follow all the others.
 *
 * @param isSpoilt 1 for each read that must not be used to infer dependencies
 * @returns the appends whose relative order is unknown
 */
export function linkLists(
  graph: DependencyGraph,
  evidence: Evidence,
  isSpoilt: Uint8Array,
  findings: DirectFindings,
): UnseenAppends {
  const { log, listOrders, isCommitted, isIntermediate } = evidence;
  const { kinds, keys, owners } = log;
  /** For each key and list index, the committed transaction that appended that element, or else the next such element. */
  const nextOwners = listOrders.map((order, key) => linkAppends(key, order?.writers ?? new Int32Array()));
  /** For each key, the transactions that read its whole list. */
  const lastReaders: (Column | undefined)[] = listOrders.map(() => undefined);
  const isSeen = new Uint8Array(kinds.length);
  for (const order of listOrders) for (const part of order?.writers ?? []) if (part >= 0) isSeen[part] = 1;
  for (const [place, list] of log.otherLists.entries()) {
    for (const value of list) {
      const part = evidence.writers.find(log.otherListKeys[place] as number, value);
      if (part >= 0) isSeen[part] = 1;
    }
  }
  const unseenWriters: (Column | undefined)[] = listOrders.map(() => undefined);

  for (let part = 0; part < kinds.length; part++) {
    const kind = at(kinds, part);
    const key = at(keys, part);
    const owner = at(owners, part);
    if (kind === APPEND) {
      const isUnseen = isSeen[part] === 0 && isIntermediate[part] === 0 && isCommitted[owner] === 1;
      if (isUnseen) push((unseenWriters[key] ??= createColumn(4)), owner);
    } else if ((kind === FOUND_LIST || kind === FOUND_NOTHING) && isSpoilt[part] === 0)
      linkRead(part, key, owner);
  }
  const unseenAppends = new Map<number, readonly number[]>();
  for (const [key, writers] of unseenWriters.entries()) {
    if (writers === undefined) continue;
    const unseen = [...new Set(writers.data.subarray(0, writers.length))];
    if (unseen.length > 1) unseenAppends.set(key, unseen);
    const readers = lastReaders[key];
    if (readers !== undefined) {
      const distinct = new Set(readers.data.subarray(0, readers.length));
      addAllBefore(graph, [...distinct], unseen, key);
      const updating = unseen.filter((writer) => distinct.has(writer));
      if (updating.length > 1) reportLostUpdate(updating, key);
    }
    const last = lastOwner(key);
    if (last !== NONE)
      for (const writer of unseen) if (writer !== last) addEdge(graph, last, writer, WW, key);
  }
  return unseenAppends;

  function ownerOf(part: number): number {
    if (part < 0) return NONE;
    const owner = at(owners, part);
    return isCommitted[owner] === 1 ? owner : NONE;
  }

  function linkAppends(key: number, parts: Int32Array): Int32Array {
    const next = new Int32Array(parts.length + 1).fill(NONE);
    for (let place = parts.length - 1; place >= 0; place--) {
      const owner = ownerOf(parts[place] as number);
      const later = next[place + 1] as number;
      next[place] = owner === NONE ? later : owner;
      if (owner !== NONE && later !== NONE && owner !== later) addEdge(graph, owner, later, WW, key);
    }
    return next;
  }

  function lastOwner(key: number): number {
    const parts = listOrders[key]?.writers ?? new Int32Array();
    for (let place = parts.length - 1; place >= 0; place--) {
      const owner = ownerOf(parts[place] as number);
      if (owner !== NONE) return owner;
    }
    return NONE;
  }

  function linkRead(part: number, key: number, reader: number): void {
    const length = at(log.values, part);
    const writer = length === 0 ? NONE : ownerOf(listOrders[key]?.writers[length - 1] ?? NONE);
    if (writer !== NONE && writer !== reader) addEdge(graph, writer, reader, WR, key);
    const next = nextOwners[key]?.[length] ?? NONE;
    // A read that ends with the reader's own append adds nothing to the ww edges.
    if (writer === reader) return;
    if (next === NONE) push((lastReaders[key] ??= createColumn(4)), reader);
    else if (next !== reader) {
      addEdge(graph, reader, next, RW, key);
      if (appendsTo(reader, key) && foundSame(next, key, length)) reportLostUpdate([next, reader], key);
    }
  }

  function appendsTo(transaction: number, key: number): boolean {
    return someParts(transaction, (part) => at(kinds, part) === APPEND && at(keys, part) === key);
  }

  function foundSame(transaction: number, key: number, length: number): boolean {
    return someParts(transaction, (part) => {
      const kind = at(kinds, part);
      const isListRead = kind === FOUND_LIST || kind === FOUND_NOTHING;
      return isListRead && at(keys, part) === key && at(log.values, part) === length && isSpoilt[part] === 0;
    });
  }

  function someParts(transaction: number, test: (part: number) => boolean): boolean {
    const end = at(log.partsFrom, transaction + 1);
    for (let part = at(log.partsFrom, transaction); part < end; part++) if (test(part)) return true;
    return false;
  }

  function reportLostUpdate(transactions: readonly number[], key: number): void {
    findings.add("lost-update", key, transactions.slice(0, 2), (t1, t2) => {
      const [first = 0] = transactions;
      const end = at(log.partsFrom, first + 1);
      let read = at(log.partsFrom, first);
      while (read < end && (at(keys, read) !== key || at(kinds, read) === APPEND)) read++;
      const found = read < end ? shownPart(log, read) : shownKey(log, key);
      return `${t1} and ${t2} both read ${found}, and both appended to it: one of them did not see what the other did`;
    });
  }
}
