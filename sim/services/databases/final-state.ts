/**
 * Lets invariants query a database after a run. Its clients are gone by then, and what they had not committed
 * is rolled back.
 */
import type { RunRecord } from "../../engine/contract/invariant.ts";

/**
 * A value from a database. It is `any`, like the result of `JSON.parse`, so that invariants need no casts.
 */
// oxlint-disable-next-line typescript/no-explicit-any
type Value = any;

function query(run: RunRecord, kinds: readonly string[], machine: string, request: unknown): Value {
  const all = (run.databases ?? []).filter(({ kind }) => kinds.includes(kind));
  const found = all.find((each) => each.machine === machine);
  if (found !== undefined) return found.query(request);
  const names =
    all.map((each) => each.machine).join(", ") ||
    (run.databases ? "the system has none" : "only invariants of simulated runs can ask");
  throw new TypeError(
    `expected the name of a ${kinds.join("() or ")}() machine (${names}), got ${JSON.stringify(machine)}`,
  );
}

/**
 * Runs a query on a `postgres()` or `mysql()` machine at the end of the run, and returns the rows. Use it in
 * invariants.
 */
export function rowsOf(run: RunRecord, machine: string, sql: string): Record<string, Value>[] {
  return query(run, ["postgres", "mysql"], machine, sql);
}

/**
 * Returns a `mongodb()` machine's documents at the end of the run, as relaxed Extended JSON. Use it in
 * invariants.
 *
 * @param collection the database and collection name, such as `shop.orders`
 */
export function documentsOf(
  run: RunRecord,
  machine: string,
  collection: string,
  filter: object = {},
): Record<string, Value>[] {
  return query(run, ["mongodb"], machine, { collection, filter });
}

/**
 * Lets an invariant send a command to a `redis()` machine at the end of the run:
 * `replyOf(run, "redis", "GET", "k")`.
 */
export function replyOf(
  run: RunRecord,
  machine: string,
  command: string,
  ...args: readonly (string | number)[]
): Value {
  return query(run, ["redis"], machine, [command, ...args]);
}
