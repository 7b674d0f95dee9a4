/**
 * The data that a recorded test had stored before a request. `record` reads it from real stores, encoded as
 * in `Change.stored`.
 */
import type { DatabaseKind } from "../backends/needs.ts";
import { countEach } from "../../engine/kernel/collections.ts";

export type StateKind = DatabaseKind | "sqlite" | "files";

/** Rows by table name. The database name is omitted, since it may differ between a test runner's workers. */
export type Tables = ReadonlyMap<string, readonly string[]>;

export interface StoredState {
  readonly stores: ReadonlyMap<StateKind, Tables>;
  /** The MongoDB database name, needed because a MongoDB machine may have several databases. */
  readonly database: string;
  /**
   * How far the wall clocks are ahead of the run's time. Programs have their own offset, since a test can
   * fake only their clocks.
   */
  readonly aheadMs: { readonly programs: number; readonly others: number };
}

/** Returns the multiset difference `all` minus `others`, keeping the order. */
export function surplus<T>(all: readonly T[], others: readonly T[]): T[] {
  const counts = countEach(others);
  return all.filter((each) => {
    const count = counts.get(each) ?? 0;
    if (count > 0) counts.set(each, count - 1);
    return count === 0;
  });
}
