/**
 * Stores a test suite's database states as diffs: each row once, and each table version as changes to an
 * earlier version.
 */
import { memoized } from "../../../engine/kernel/collections.ts";
import { type StateKind, surplus, type Tables } from "../../stores/stored-state.ts";

/**
 * `earlier` is an index into `versions` (null for an empty table). `added` and `removed` are indexes into
 * `rows`.
 */
type Version = readonly [
  kind: StateKind,
  table: string,
  earlier: number | null,
  added: readonly number[],
  removed: readonly number[],
];

export interface States {
  readonly rows: string[];
  readonly versions: Version[];
}

/** Rows by table name. Null means that the table has not changed since it was last read. */
export type ChangedTables = ReadonlyMap<string, readonly string[] | null>;

const INDEX_BYTES = 8;

export class StateWriter {
  readonly states: States = { rows: [], versions: [] };
  /** The approximate size of the output file. */
  bytes = 0;
  private readonly indexes = new Map<string, number>();
  private readonly latest = new Map<string, { readonly version: number; readonly rows: readonly number[] }>();
  private readonly lastRead = new Map<string, number>();

  /** @returns the version of each table */
  add(reader: string, kind: StateKind, tables: ChangedTables): number[] {
    this.bytes += tables.size * INDEX_BYTES;
    return [...tables].flatMap(([table, rows]) => {
      if (rows !== null) this.lastRead.set(`${reader} ${table}`, this.versionOf(kind, table, rows));
      return this.lastRead.get(`${reader} ${table}`) ?? [];
    });
  }

  private versionOf(kind: StateKind, table: string, texts: readonly string[]): number {
    const rows = texts.map((text) =>
      memoized(this.indexes, text, () => ((this.bytes += text.length), this.states.rows.push(text) - 1)),
    );
    const earlier = this.latest.get(`${kind} ${table}`);
    const [added, removed] = [surplus(rows, earlier?.rows ?? []), surplus(earlier?.rows ?? [], rows)];
    const count = added.length + removed.length;
    if (earlier !== undefined && count === 0) return earlier.version;
    const next: Version =
      earlier !== undefined && count < rows.length
        ? [kind, table, earlier.version, added, removed]
        : [kind, table, null, rows, []];
    const version = this.states.versions.push(next) - 1;
    this.bytes += table.length + Math.min(count, rows.length) * INDEX_BYTES;
    this.latest.set(`${kind} ${table}`, { version, rows });
    return version;
  }
}

/** Rebuilds the tables from the version indexes that `StateWriter.add` returned. */
export function storesOf({ rows, versions }: States, state: readonly number[]): Map<StateKind, Tables> {
  const stores = new Map<StateKind, Map<string, string[]>>();
  for (const last of state) {
    const chain: Version[] = [];
    for (let at: number | null = last; at !== null; at = (versions[at] as Version)[2])
      chain.push(versions[at] as Version);
    const [kind, table] = chain.reverse()[0] as Version;
    const left = surplus(
      chain.flatMap((each) => each[3]),
      chain.flatMap((each) => each[4]),
    );
    memoized(stores, kind, () => new Map()).set(
      table,
      left.map((index) => rows[index] as string),
    );
  }
  return stores;
}
