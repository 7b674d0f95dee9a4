/** Finds how the rows after a race differ from the rows after its sequential orders. */
import { groupBy } from "../../../engine/kernel/collections.ts";
import { answersOf } from "../observation.ts";
import { patternOf } from "../orders.ts";
import {
  changedTables,
  countNewRows,
  type Fields,
  MISSING,
  type Outcome,
  type RowChange,
} from "../outcome.ts";

/**
 * A value that no sequential order produces. `field` is null if whole rows differ. `key` is empty for a
 * generated key.
 */
export interface Difference {
  readonly table: string;
  readonly key: string;
  readonly field: string | null;
  readonly got: string;
  readonly expected: readonly string[];
}

/**
 * Returns a key for a table's field or its row count. Races that corrupt different fields count as different
 * races.
 */
export const placeOf = ({ table, field }: Pick<Difference, "table" | "field">): string =>
  `${table} ${field ?? ""}`;

/**
 * Names a field for reports, as in `accounts.balance`. Names only the table if its row count is what differs.
 */
export const columnName = ({ table, field }: Pick<Difference, "table" | "field">): string =>
  field ? `${table}${table.endsWith("/") ? " " : "."}${field}` : table;

/** The table fields and row counts that a run changes, as named by `placeOf`. */
export function placesIn({ rows }: Outcome): string[] {
  return rows.flatMap(({ table, before, after }) =>
    before === null || after === null
      ? placeOf({ table, field: null })
      : fieldDifferences(after, [before]).map(({ field }) => placeOf({ table, field })),
  );
}

/**
 * Lists where the race differs from every sequential order: in the number of new rows, or in the fields of
 * existing rows.
 */
export function differencesOf(race: Outcome, orders: readonly Outcome[]): Difference[] {
  const all = [race, ...orders].flatMap(({ rows }) => rows);
  const counts = [...new Set(all.filter(({ before }) => before === null).map(({ table }) => table))].map(
    (table): Difference => {
      const countIn = ({ rows }: Outcome): string => String(countNewRows(rows, table));
      return { table, key: "", field: null, got: countIn(race), expected: orders.map(countIn) };
    },
  );
  const existing = new Map(
    all.filter(({ before }) => before !== null).map((row) => [`${row.table} ${row.key}`, row]),
  );
  const fields = [...existing.values()].flatMap(({ table, key, before }: RowChange): Difference[] => {
    const finalIn = ({ rows }: Outcome): Fields | null =>
      (rows.find((row) => row.table === table && row.key === key) ?? { after: before }).after;
    const [got, finals] = [finalIn(race), orders.map(finalIn)];
    const kept = finals.flatMap((each) => (each === null ? [] : [each]));
    const stateText = (each: Fields | null): string => (each === null ? "deleted" : "still there");
    if (got === null || kept.length === 0)
      return [{ table, key, field: null, got: stateText(got), expected: finals.map(stateText) }];
    return fieldDifferences(got, kept).map((difference) => ({ table, key, ...difference }));
  });
  return [...counts, ...fields, ...differencesByNewKey(race, orders)].filter(
    ({ got, expected }) => !expected.includes(got),
  );
}

/** Matches the placeholder of a generated value: `new`, or `new <table> <row hash>` for an id. */
export const GENERATED = /^new$|\bnew \S+ \d+/g;

/**
 * Compares each new row that the race and all orders have under the same key, such as a wallet that the first
 * deposit creates. A row with a generated key counts too if it is the only new row of a table that both
 * requests write, as after two upserts on a unique column.
 */
function differencesByNewKey(race: Outcome, orders: readonly Outcome[]): Difference[] {
  const inOrders = orders.map(newRowsByKey);
  return [...newRowsByKey(race)].flatMap(([identity, { table, key, fields }]) => {
    const expected = inOrders.flatMap((rows) => rows.get(identity)?.fields ?? []);
    if (expected.length < orders.length || (key === "" && !isWrittenByBoth(race, table))) return [];
    return fieldDifferences(fields, expected).map((difference) => ({ table, key, ...difference }));
  });
}

/** Indexes the new rows by table and key. Omits rows whose keys are not unique. */
function newRowsByKey({
  rows,
  observation,
}: Outcome): Map<string, { table: string; key: string; fields: Fields }> {
  const keyed = rows.flatMap(({ table, before, after }) => {
    if (before !== null || after === null) return [];
    const { keyFields = [] } = observation.effects.find((effect) => effect.table === table) ?? {};
    const parts = [...after].flatMap(([path, value]) =>
      keyFields.includes(path.replace(/\..*/, "")) ? value : [],
    );
    const key = parts.some((part) => part.match(GENERATED)) ? "" : parts.join();
    // Remove the row hash from id placeholders, or one difference would spread to all referencing rows.
    const fields = new Map([...after].map(([path, value]) => [path, value.replaceAll(GENERATED, "new")]));
    return { table, key, fields };
  });
  const groups = [...groupBy(keyed, ({ table, key }) => `${table} ${key}`)];
  return new Map(groups.filter(([, same]) => same.length === 1).map(([identity, [row]]) => [identity, row]));
}

function isWrittenByBoth({ observation }: Outcome, table: string): boolean {
  // `table` may have a schema or database prefix that the name in a call lacks.
  const isTable = (name: string): boolean =>
    patternOf(name) === patternOf(table) || table.endsWith(`.${name}`);
  const writes = observation.calls.filter(({ request }) => request.access?.writes.some(isTable));
  const writers = new Set(writes.map(({ activity }) => activity));
  return answersOf(observation).filter(({ operation }) => writers.has(operation)).length === 2;
}

/** The fields in which a table's new rows, taken together, differ from every sequential order. */
export function differencesOfNewRows(race: Outcome, orders: readonly Outcome[]): Difference[] {
  const tables = new Set(race.rows.filter(({ before }) => before === null).map(({ table }) => table));
  return [...tables].flatMap((table) => {
    function fieldsIn({ rows }: Outcome): Fields {
      const all = rows.flatMap((row) =>
        row.table === table && row.before === null ? [...(row.after ?? [])] : [],
      );
      const valuesOf = (name: string): string[] =>
        all.flatMap(([each, value]) => (each === name ? value : []));
      return new Map(all.map(([name]) => [name, valuesOf(name).sort().join(", ")]));
    }
    const differences = fieldDifferences(fieldsIn(race), orders.map(fieldsIn));
    return differences.map((each) => ({ table, key: "", ...each }));
  });
}

export function fieldDifferences(
  got: Fields,
  expected: readonly Fields[],
): Pick<Difference, "field" | "got" | "expected">[] {
  return [...new Set([got, ...expected].flatMap((fields) => [...fields.keys()]))]
    .map((field) => ({
      field,
      got: got.get(field) ?? MISSING,
      expected: expected.map((each) => each.get(field) ?? MISSING),
    }))
    .filter((difference) => !difference.expected.includes(difference.got));
}

/**
 * Picks a difference to report when each value matches some sequential order, but no single order matches
 * them all.
 */
export function mixtureOf(race: Outcome, order: Outcome): Difference {
  const [difference] = differencesOf(race, [order]);
  const [table = ""] = changedTables(race.rows, order.rows);
  return difference ?? { table, key: "", field: "", got: "", expected: [] };
}
