import type { DirectFindings } from "./anomalies.ts";
import { at, type Column, createColumn, push } from "./columns.ts";
import { addAllBefore, addEdge, type DependencyGraph, RW, WR, WW } from "./dependency-graph.ts";
import type { Evidence } from "./evidence.ts";
import { APPEND, FOUND_LIST, FOUND_NOTHING, type TransactionLog } from "./transaction-log.ts";
import { shownKey, shownPart } from "./shown.ts";

const NONE = -1;

/** For each key, the transactions whose appends no read returned. */
export type UnseenAppends = ReadonlyMap<number, readonly number[]>;

/**
 * Adds the dependencies that list operations reveal. Each append precedes the next one (ww) and the reads
 * that end with it (wr), and follows the reads that end just before it (rw). Appends that no read returned
 * follow all the others.
 *
 * @param isUnusableRead 1 for each read that must not be used to infer dependencies
 * @returns the appends whose relative order is unknown
 */
export function linkLists(
  graph: DependencyGraph,
  evidence: Evidence,
  isUnusableRead: Uint8Array,
  findings: DirectFindings,
): UnseenAppends {
  const { log, listOrders, isCommitted, isIntermediate } = evidence;
  const { kinds, keys, owners } = log;
  const linker = new ListLinker(graph, evidence, isUnusableRead, findings);
  const isSeen = seenAppends(evidence);
  const unseenWriters: (Column | undefined)[] = listOrders.map(() => undefined);
  for (let part = 0; part < kinds.length; part++) {
    const kind = at(kinds, part);
    const key = at(keys, part);
    const owner = at(owners, part);
    if (kind === APPEND) {
      const isUnseen = isSeen[part] === 0 && isIntermediate[part] === 0 && isCommitted[owner] === 1;
      if (isUnseen) push((unseenWriters[key] ??= createColumn(4)), owner);
    } else if ((kind === FOUND_LIST || kind === FOUND_NOTHING) && isUnusableRead[part] === 0)
      linker.linkRead(part, key, owner);
  }
  const unseenAppends = new Map<number, readonly number[]>();
  for (const [key, writers] of unseenWriters.entries()) {
    if (writers === undefined) continue;
    const unseen = [...new Set(writers.data.subarray(0, writers.length))];
    if (unseen.length > 1) unseenAppends.set(key, unseen);
    linker.linkUnseen(key, unseen);
  }
  return unseenAppends;
}

/** Returns 1 for each append whose value some read returned. */
function seenAppends({ log, listOrders, writers }: Evidence): Uint8Array {
  const isSeen = new Uint8Array(log.kinds.length);
  for (const order of listOrders) for (const part of order?.writers ?? []) if (part >= 0) isSeen[part] = 1;
  for (const [place, list] of log.otherLists.entries()) {
    for (const value of list) {
      const part = writers.find(log.otherListKeys[place] as number, value);
      if (part >= 0) isSeen[part] = 1;
    }
  }
  return isSeen;
}

/**
 * Adds the edges of list operations to a graph. The constructor adds those between the appends that reads
 * returned.
 */
class ListLinker {
  private readonly graph: DependencyGraph;
  private readonly evidence: Evidence;
  private readonly log: TransactionLog;
  private readonly isUnusableRead: Uint8Array;
  private readonly findings: DirectFindings;
  /**
   * For each key and list index, the transaction that appended the first committed element at or after that
   * index.
   */
  private readonly nextOwners: readonly Int32Array[];
  /** For each key, the transactions that read its whole list. */
  private readonly lastReaders: (Column | undefined)[];

  constructor(
    graph: DependencyGraph,
    evidence: Evidence,
    isUnusableRead: Uint8Array,
    findings: DirectFindings,
  ) {
    const { log, listOrders } = evidence;
    this.graph = graph;
    this.evidence = evidence;
    this.log = log;
    this.isUnusableRead = isUnusableRead;
    this.findings = findings;
    this.nextOwners = listOrders.map((order, key) =>
      this.linkAppends(key, order?.writers ?? new Int32Array()),
    );
    this.lastReaders = listOrders.map(() => undefined);
  }

  /**
   * Adds edges that place the `unseen` transactions, whose appends no read returned, after all other
   * transactions on the key. Call this after the edges of all reads have been added.
   */
  linkUnseen(key: number, unseen: readonly number[]): void {
    const readers = this.lastReaders[key];
    if (readers !== undefined) {
      const distinct = new Set(readers.data.subarray(0, readers.length));
      addAllBefore(this.graph, [...distinct], unseen, key);
      const updating = unseen.filter((writer) => distinct.has(writer));
      if (updating.length > 1) this.reportLostUpdate(updating, key);
    }
    const last = this.lastOwner(key);
    if (last !== NONE)
      for (const writer of unseen) if (writer !== last) addEdge(this.graph, last, writer, WW, key);
  }

  private ownerOf(part: number): number {
    if (part < 0) return NONE;
    const owner = at(this.log.owners, part);
    return this.evidence.isCommitted[owner] === 1 ? owner : NONE;
  }

  private linkAppends(key: number, parts: Int32Array): Int32Array {
    const next = new Int32Array(parts.length + 1).fill(NONE);
    for (let place = parts.length - 1; place >= 0; place--) {
      const owner = this.ownerOf(parts[place] as number);
      const later = next[place + 1] as number;
      next[place] = owner === NONE ? later : owner;
      if (owner !== NONE && later !== NONE && owner !== later) addEdge(this.graph, owner, later, WW, key);
    }
    return next;
  }

  private lastOwner(key: number): number {
    const parts = this.evidence.listOrders[key]?.writers ?? new Int32Array();
    for (let place = parts.length - 1; place >= 0; place--) {
      const owner = this.ownerOf(parts[place] as number);
      if (owner !== NONE) return owner;
    }
    return NONE;
  }

  linkRead(part: number, key: number, reader: number): void {
    const { log, graph, nextOwners, lastReaders } = this;
    const length = at(log.values, part);
    const writer =
      length === 0 ? NONE : this.ownerOf(this.evidence.listOrders[key]?.writers[length - 1] ?? NONE);
    if (writer !== NONE && writer !== reader) addEdge(graph, writer, reader, WR, key);
    const next = nextOwners[key]?.[length] ?? NONE;
    // If the list ends with the reader's own append, the write-write edges already order the reader.
    if (writer === reader) return;
    if (next === NONE) push((lastReaders[key] ??= createColumn(4)), reader);
    else if (next !== reader) {
      addEdge(graph, reader, next, RW, key);
      if (this.appendsTo(reader, key) && this.foundSame(next, key, length))
        this.reportLostUpdate([next, reader], key);
    }
  }

  private appendsTo(transaction: number, key: number): boolean {
    return this.someParts(
      transaction,
      (part) => at(this.log.kinds, part) === APPEND && at(this.log.keys, part) === key,
    );
  }

  private foundSame(transaction: number, key: number, length: number): boolean {
    return this.someParts(transaction, (part) => {
      const kind = at(this.log.kinds, part);
      const isListRead = kind === FOUND_LIST || kind === FOUND_NOTHING;
      return (
        isListRead &&
        at(this.log.keys, part) === key &&
        at(this.log.values, part) === length &&
        this.isUnusableRead[part] === 0
      );
    });
  }

  private someParts(transaction: number, test: (part: number) => boolean): boolean {
    const { log } = this;
    const end = at(log.partsFrom, transaction + 1);
    for (let part = at(log.partsFrom, transaction); part < end; part++) if (test(part)) return true;
    return false;
  }

  private reportLostUpdate(transactions: readonly number[], key: number): void {
    this.findings.add("lost-update", key, transactions.slice(0, 2), (t1, t2) => {
      const [first = 0] = transactions;
      const end = at(this.log.partsFrom, first + 1);
      let read = at(this.log.partsFrom, first);
      while (read < end && (at(this.log.keys, read) !== key || at(this.log.kinds, read) === APPEND)) read++;
      const found = read < end ? shownPart(this.log, read) : shownKey(this.log, key);
      return `${t1} and ${t2} both read ${found}, and both appended to it: one of them did not see what the other did`;
    });
  }
}
