/** The data that a recorded test had stored before a request. `record` reads it from real stores, encoded as in `Change.stored`. */
export type StateKind = "postgres" | "mysql" | "mongodb" | "redis" | "sqlite" | "files";

/** Rows by table name. The database name is omitted, since it may differ between a test runner's workers. */
export type Tables = ReadonlyMap<string, readonly string[]>;

export interface StoredState {
  readonly stores: ReadonlyMap<StateKind, Tables>;
  /** The MongoDB database name, needed because a MongoDB machine may have several databases. */
  readonly database: string;
  /** How far the wall clocks are ahead of the run's time. Programs have their own offset, since a test can fake only their clocks. */
  readonly aheadMs: { readonly programs: number; readonly others: number };
}

/** Fixed output formats, so that the text of a PostgreSQL row does not depend on the session's settings. */
export const POSTGRES_FORMATS = `set local timezone = 'UTC'; set local datestyle = 'ISO, MDY'; set local intervalstyle = 'postgres';
  set local extra_float_digits = 3; set local bytea_output = 'hex';`;

/** The pseudo-table that holds each SQLite definition's name and SQL. It is needed because tests often build an in-memory schema. */
export const SQLITE_SCHEMA = "sqlite_master";
export const SQLITE_TABLES = `select name from pragma_table_list
  where schema = 'main' and type = 'table' and substr(name, 1, 7) <> 'sqlite_' order by name`;

/** Returns the multiset difference `all` minus `others`, keeping the order. */
export function surplus<T>(all: readonly T[], others: readonly T[]): T[] {
  const counts = new Map<T, number>();
  for (const each of others) counts.set(each, (counts.get(each) ?? 0) + 1);
  return all.filter((each) => {
    const count = counts.get(each) ?? 0;
    if (count > 0) counts.set(each, count - 1);
    return count === 0;
  });
}

/** Returns the user's name for a collection: a time-series collection `x` is stored as `system.buckets.x`. */
export const visibleCollection = (name: string): string => name.replace(/^system\.buckets\./, "");
