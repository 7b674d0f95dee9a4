import type { Data } from "./recorded-history.ts";

/** One read or write within a transaction. */
export interface Part {
  readonly f: "append" | "write" | "read";
  readonly key: Data;
  /** The value written or read. Undefined for a read that is written without a value slot, as in `[:r 5]`. */
  readonly value: Data | undefined;
}

/** The names that Jepsen, Elle and other tools use for the steps of a transaction. */
const NAMES: ReadonlyMap<string, Part["f"]> = new Map([
  ["append", "append"],
  ["w", "write"],
  ["write", "write"],
  ["r", "read"],
  ["read", "read"],
]);

/**
 * Parses one step of a transaction, written as `[:append 5 1]` or as an object. Returns null for anything
 * else.
 */
function partOf(value: Data): Part | null {
  if (Array.isArray(value)) {
    return value.length === 2 || value.length === 3 ? named(value[0], value[1], value[2]) : null;
  }
  if (typeof value !== "object" || value === null) return null;
  const { f, key, k, value: long, v } = value as Readonly<Record<string, Data>>;
  return named(f, key ?? k, long ?? v ?? null);
}

function named(name: Data | undefined, key: Data | undefined, value: Data | undefined): Part | null {
  if (typeof name !== "string" || key === undefined) return null;
  const f = NAMES.get(name) ?? NAMES.get(name.replace(/^:/, "").toLowerCase());
  return f === undefined || (f !== "read" && value === undefined) ? null : { f, key, value };
}

/** A parsed transaction. `group` is its `jepsen.independent` key, or null if it has none. */
export interface TransactionValue {
  readonly group: Data;
  readonly parts: readonly Part[];
}

/**
 * Parses a list of reads and writes such as `[[:r 5 nil] [:append 6 1]]`, or a pair of a key and such a list.
 * An empty list counts as an empty transaction.
 *
 * @returns null if the value is not a transaction
 */
export function transactionOf(value: Data): TransactionValue | null {
  if (!Array.isArray(value)) return null;
  const parts = partsOf(value);
  if (parts !== null) return { group: null, parts };
  const grouped = value.length === 2 ? partsOf(value[1] ?? null) : null;
  return grouped === null ? null : { group: value[0] ?? null, parts: grouped };
}

function partsOf(value: Data): Part[] | null {
  if (!Array.isArray(value)) return null;
  const parts: Part[] = [];
  for (const each of value) {
    const part = partOf(each);
    if (part === null) return null;
    parts.push(part);
  }
  return parts;
}

/** Whether a value certainly is a transaction: it has at least one read or write. */
export function isTransaction(value: Data): boolean {
  return (transactionOf(value)?.parts.length ?? 0) > 0;
}

/**
 * Whether this is an insert from Jepsen's anti-dependency test. Of the inserts `[5 nil]` and `[nil 6]` at
 * most one may succeed, because each first checks for the other.
 */
export function isGuardedInsert(f: string, input: Data): boolean {
  if (f !== "insert" || !Array.isArray(input) || input.length !== 2) return false;
  const [, last] = input;
  const ids = Array.isArray(last) && last.length === 2 ? last : input;
  return ids.filter((id) => id === null).length === 1;
}
