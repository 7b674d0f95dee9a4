/**
 * An in-memory copy of a large table's rows, indexed by key so that a few rows can be replaced without a full
 * scan.
 */
import { memoized, pushTo } from "../../engine/kernel/collections.ts";
import type { Rows } from "./store.ts";

/** For tables smaller than this, checksumming the whole table costs less than tracking its writes. */
const LARGE_BYTES = 2 ** 16;
const KEYS_PER_QUERY = 200;

export function isLarge({ stored }: Pick<Rows, "stored">): boolean {
  let bytes = 0;
  return stored.some(({ length }) => (bytes += length) > LARGE_BYTES);
}

export function batchesOf<T>(keys: Iterable<T>, size = KEYS_PER_QUERY): T[][] {
  const all = [...keys];
  return Array.from({ length: Math.ceil(all.length / size) }, (_, at) =>
    all.slice(at * size, (at + 1) * size),
  );
}

type ValueOf = (stored: string) => string;

/** A table's rows, grouped by key. Several rows may share a key. */
export class KeyedRows implements Rows {
  readonly describe: Rows["describe"];
  readonly keyOf: ValueOf;
  private readonly groups = new Map<string, string[]>();
  private readonly indexes = new Map<ValueOf, Map<string, Set<string>>>();

  constructor({ stored, describe }: Rows, keyOf: ValueOf) {
    this.describe = describe;
    this.keyOf = keyOf;
    for (const row of stored) pushTo(this.groups, keyOf(row), row);
  }

  get stored(): string[] {
    return [...this.groups.values()].flat();
  }

  get keyCount(): number {
    return this.groups.size;
  }

  withKey(key: string): readonly string[] {
    return this.groups.get(key) ?? [];
  }

  /**
   * Returns the rows for which `valueOf` gives the value. The first call with each function builds an index.
   */
  where(valueOf: ValueOf, value: string): Iterable<string> {
    return memoized(this.indexes, valueOf, () => addTo(new Map(), valueOf, this.stored)).get(value) ?? [];
  }

  /**
   * @param rows all current rows of these keys, and of any other key that appears in them @returns the
   * replaced rows
   */
  replace(keys: readonly string[], rows: readonly string[]): string[] {
    const all = [...new Set([...keys, ...rows.map(this.keyOf)])];
    const before = all.flatMap((key) => this.withKey(key));
    for (const key of all) this.groups.delete(key);
    for (const row of rows) pushTo(this.groups, this.keyOf(row), row);
    for (const [valueOf, index] of this.indexes) {
      for (const row of before) index.get(valueOf(row))?.delete(row);
      addTo(index, valueOf, rows);
    }
    return before;
  }
}

function addTo(index: Map<string, Set<string>>, valueOf: ValueOf, rows: readonly string[]): typeof index {
  for (const row of rows) memoized(index, valueOf(row), () => new Set<string>()).add(row);
  return index;
}
