import { adjacencyOf } from "./adjacency.ts";
import { at, type Column, createColumn, push } from "./columns.ts";
import type { Evidence } from "./evidence.ts";
import { INITIAL, type RegisterReads } from "./register-reads.ts";
import { WRITE } from "./transaction-log.ts";

/** Lists of numbers in one flat array: list n is `items[from[n]]` to `items[from[n + 1] - 1]`. */
export interface Rows {
  readonly from: Int32Array;
  readonly items: Int32Array;
}

/**
 * The register versions that transactions read and wrote. A version is the index of the part that wrote it.
 * Initial versions are numbered after all parts.
 */
export interface Versions {
  /** For each transaction, the distinct versions that it read from other transactions. */
  readonly read: Rows;
  /** For each transaction, the final versions that it wrote. */
  readonly written: Rows;
  /** For each version, the other transactions that read it. */
  readonly readers: Rows;
  readonly keyOf: (version: number) => number;
  readonly initialOf: (key: number) => number;
}

export function gatherVersions(
  { log, isCommitted, isIntermediate }: Evidence,
  reads: RegisterReads,
): Versions {
  const { kinds, keys, owners, keyNames, count } = log;
  const initialOf = (key: number): number => kinds.length + key;
  const readersOf = createColumn();
  const found = createColumn();
  let latest = -1;
  const known = new Set<number>();
  for (let read = 0; read < reads.parts.length; read++) {
    const part = at(reads.parts, read);
    const reader = at(owners, part);
    const writer = at(reads.versions, read);
    const version = writer === INITIAL ? initialOf(at(keys, part)) : writer;
    if (reader !== latest) known.clear();
    latest = reader;
    if (known.has(version)) continue;
    known.add(version);
    push(readersOf, reader);
    push(found, version);
  }
  const writers = createColumn();
  const left = createColumn();
  for (let part = 0; part < kinds.length; part++) {
    const writer = at(owners, part);
    if (at(kinds, part) !== WRITE || isIntermediate[part] === 1 || isCommitted[writer] === 0) continue;
    push(writers, writer);
    push(left, part);
  }
  return {
    read: rowsOf(count, readersOf, found),
    written: rowsOf(count, writers, left),
    readers: rowsOf(kinds.length + keyNames.length, found, readersOf),
    keyOf: (version) => (version < kinds.length ? at(keys, version) : version - kinds.length),
    initialOf,
  };
}

/**
 * Groups items into `count` lists by counting sort.
 *
 * @param rows the list that each item belongs to
 */
function rowsOf(count: number, rows: Column, items: Column): Rows {
  const { first, edges } = adjacencyOf({ nodeCount: count, from: rows });
  return { from: first, items: edges.map((place) => at(items, place)) };
}
