/**
 * Maps generated values, such as UUIDs, to replacements. They apply in fields, inside strings and in keys.
 */

export type Aliases = ReadonlyMap<string, string | number>;

/** Whether a value is long enough to identify one thing. Shorter values often match by coincidence. */
export const isDistinctive = (value: unknown): value is string | number =>
  typeof value === "number"
    ? Math.abs(value) >= 100_000
    : typeof value === "string" && (value.length >= 8 || /^\d{6}/.test(value));

/** A short mix of letters and digits, such as a random sort key. It is replaced only as a whole value. */
const isCode = (value: unknown): value is string =>
  typeof value === "string" && /^(?=.*\d)(?=.*[a-z])[a-z\d]{4,7}$/i.test(value);

type StoredRow = { readonly table: string; readonly row: object };

/** Matching rows takes quadratic time, so longer lists are compared by position. */
const MATCHED_ROWS_MAX = 50;

const areRows = (value: unknown): value is StoredRow[] =>
  Array.isArray(value) &&
  value.length <= MATCHED_ROWS_MAX &&
  value.every((each) => typeof Reflect.get(Object(each), "table") === "string" && "row" in each);

/**
 * Returns the indexes of two rows that share a string unique within their table. Sequence numbers may shift,
 * so they are ignored.
 */
function findSameRow(now: readonly StoredRow[], first: readonly StoredRow[]): [number, number] | undefined {
  for (const [at, { table, row }] of now.entries())
    for (const [field, value] of Object.entries(row)) {
      if (!isDistinctive(value) || /^\d+$|^\d{4}-\d\d-\d\d/.test(String(value))) continue;
      const has = (each: StoredRow): boolean =>
        each.table === table && Reflect.get(each.row, field) === value;
      if (now.filter(has).length === 1 && first.filter(has).length === 1) return [at, first.findIndex(has)];
    }
  return undefined;
}

/**
 * Compares the results of the same requests in two runs, and maps each value that differs to its counterpart
 * in the first run.
 */
export function aliasesBetween(now: unknown, first: unknown): Aliases {
  const aliases = new Map<string, string | number>();
  const [ofNow, ofFirst] = [new Set<unknown>(), new Set<unknown>()];
  /**
   * A table with random keys lists its rows in another order after each start, so rows are first matched by
   * their content.
   */
  function compareRows(a: StoredRow[], b: StoredRow[]): void {
    while (a.length > 0) {
      const [at, other] = findSameRow(renamed(a, aliases), b) ?? [0, 0];
      compare(a.splice(at, 1)[0], b.splice(other, 1)[0]);
    }
  }
  function compare(a: unknown, b: unknown): void {
    if (areRows(a) && areRows(b) && a.length === b.length) return compareRows([...a], [...b]);
    if (typeof a === "object" && typeof b === "object") {
      const [fields, others] = [Object.entries(a ?? {}), Object.entries(b ?? {})];
      for (const [at, field] of fields.length === others.length ? fields.entries() : [])
        for (const part of [0, 1]) compare(field[part], others[at]?.[part]);
      return;
    }
    ofNow.add(a);
    ofFirst.add(b);
    if (a === b || aliases.has(String(a))) return;
    if ((isDistinctive(a) && isDistinctive(b)) || (isCode(a) && isCode(b))) aliases.set(String(a), b);
  }
  compare(now, first);
  // Do not rename strings found in both runs, whose rows were just reordered. Numbers are renamed, as ids may
  // have shifted.
  return new Map([...aliases].filter(([a, b]) => /^\d+$/.test(a) || !(ofFirst.has(a) || ofNow.has(b))));
}

export function renamed<T>(value: T, aliases: Aliases): T {
  if (Array.isArray(value)) return value.map((each: unknown) => renamed(each, aliases)) as T;
  if (typeof value === "object" && value !== null)
    return Object.fromEntries(Object.entries(value).map((field) => renamed(field, aliases))) as T;
  if (!isDistinctive(value)) return (isCode(value) ? (aliases.get(value) ?? value) : value) as T;
  const whole = aliases.get(String(value));
  if (typeof value === "number") return (whole === undefined ? value : Number(whole) || whole) as T;
  return String(whole ?? value.replaceAll(/[\w-]{6,}/g, (word) => String(aliases.get(word) ?? word))) as T;
}

/** Reverses `renamed`, so that the value matches what was actually sent in the current run. */
export const asSent = <T>(value: T, aliases: Aliases): T =>
  renamed(value, new Map([...aliases].map(([now, first]) => [String(first), now])));
