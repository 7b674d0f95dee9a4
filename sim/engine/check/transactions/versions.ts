import { at, type Column, createColumn, push } from "./columns.ts";
import type { Evidence } from "./evidence.ts";
import { INITIAL, type RegisterReads } from "./register-reads.ts";
import { WRITE } from "./transaction-log.ts";

/** Lists of numbers one behind the other: that of `n` is `items[from[n]]` to before `items[from[n + 1]]`. */
export interface Rows {
  readonly from: Int32Array;
  readonly items: Int32Array;
}

/**
 * What transactions found and left of registers. A version is the part that wrote it; that of the beginning is a number
 * behind those of all parts.
 */
export interface Versions {
  /** By transaction: the versions of others that it read, each once. */
  readonly read: Rows;
  /** By transaction: the versions that it left. */
  readonly written: Rows;
  /** By version: who read it, besides its writer. */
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

/** @param rows for each item the list that it belongs to */
function rowsOf(count: number, rows: Column, items: Column): Rows {
  const from = new Int32Array(count + 1);
  for (let place = 0; place < rows.length; place++) {
    const row = at(rows, place);
    from[row + 1] = (from[row + 1] as number) + 1;
  }
  for (let row = 0; row < count; row++) from[row + 1] = (from[row + 1] as number) + (from[row] as number);
  const sorted = new Int32Array(items.length);
  const free = from.slice(0, count);
  for (let place = 0; place < rows.length; place++) {
    const row = at(rows, place);
    const own = free[row] as number;
    sorted[own] = at(items, place);
    free[row] = own + 1;
  }
  return { from, items: sorted };
}
