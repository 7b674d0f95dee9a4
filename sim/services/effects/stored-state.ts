/** All rows that a test had stored before a request. `record` reads them from real stores, in the encoding of `Change.stored`. */
export type StateKind = "postgres" | "mysql" | "mongodb" | "redis" | "sqlite" | "files";

/** By table, without the name of the database, which may differ between the workers of a test runner. */
export type Tables = ReadonlyMap<string, readonly string[]>;

export interface StoredState {
  readonly stores: ReadonlyMap<StateKind, Tables>;
  /** The one of MongoDB, whose machine may have several. */
  readonly database: string;
  /** How far wall clocks are ahead of the run's time. A test can fake only that of its programs. */
  readonly aheadMs: { readonly programs: number; readonly others: number };
}

/** The text of a row of PostgreSQL must not depend on the session. */
export const POSTGRES_FORMATS = `set local timezone = 'UTC'; set local datestyle = 'ISO, MDY'; set local intervalstyle = 'postgres';
  set local extra_float_digits = 3; set local bytea_output = 'hex';`;

/** Its rows are the name and the SQL of each definition. Tests often make them in a database without a file. */
export const SQLITE_SCHEMA = "sqlite_master";
export const SQLITE_TABLES = `select name from pragma_table_list
  where schema = 'main' and type = 'table' and substr(name, 1, 7) <> 'sqlite_' order by name`;

/** The items that `all` has more often than `others`, in their order. */
export function surplus<T>(all: readonly T[], others: readonly T[]): T[] {
  const counts = new Map<T, number>();
  for (const each of others) counts.set(each, (counts.get(each) ?? 0) + 1);
  return all.filter((each) => {
    const count = counts.get(each) ?? 0;
    if (count > 0) counts.set(each, count - 1);
    return count === 0;
  });
}

/** MongoDB stores a time-series collection in an internal collection of buckets. Other names are returned unchanged. */
export const visibleCollection = (name: string): string => name.replace(/^system\.buckets\./, "");
