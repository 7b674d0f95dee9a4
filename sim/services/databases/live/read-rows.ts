/** Reads all rows of the user's running database, before each request of a recorded test. */
import type { LiveConnection } from "./connection.ts";
import type { IsLeftOut } from "./source.ts";

/** The rows of each table, or null for a table that has not changed since the last read. */
export type Rows = Map<string, string[] | null>;
/** Yields queries and receives their rows, so that it works on our connection or on a test's. */
export type RowReading = Generator<string, Rows, string[][]>;

export function readNow(reading: RowReading, select: (sql: string) => string[][]): Rows {
  for (let step = reading.next(); ; step = reading.next(select(step.value))) if (step.done) return step.value;
}

export async function readLater(
  reading: RowReading,
  select: (sql: string) => Promise<string[][]>,
): Promise<Rows> {
  for (let step = reading.next(); ; step = reading.next(await select(step.value)))
    if (step.done) return step.value;
}

/**
 * Logs in, and returns a function that reads the changed tables. `marks` holds each table's fingerprint from
 * the last read.
 */
export type OpenRows = (
  connection: LiveConnection,
  marks: Map<string, string>,
  isLeftOut: IsLeftOut,
) => Promise<() => Promise<Rows>>;
