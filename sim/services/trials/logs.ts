/**
 * Distinguishes tables that requests fill as a side effect, such as an audit log, from a service's real
 * state.
 */
import type { CallAccess } from "../../engine/contract/call.ts";
import type { Effect } from "../stores/effect.ts";
import { isDistinctive } from "./aliases.ts";
import { numberOf, stepOf } from "./amounts.ts";
import { isTime, valuesIn } from "./outcome.ts";
import { changesIn, growsByOne, type RowUpdate } from "./updates.ts";

/** The observed storage accesses and effects of one operation. */
export interface Usage {
  /**
   * True for a request that is used only to test races: a login or a rejected request, which may store
   * nothing but a log entry.
   */
  readonly isOnlyForRaces: boolean;
  readonly isRead: boolean;
  readonly isRepeatable: boolean;
  readonly effects: readonly Effect[];
  /** The tables that each call reads and writes, in call order, named as by `nameOf`. */
  readonly accesses: readonly CallAccess[];
  /**
   * The provider routes that the operation calls. `unawaited` lists those whose responses it does not wait
   * for.
   */
  readonly outside: readonly string[];
  readonly unawaited: readonly string[];
}

export const LOG_REASONS = {
  log: "many operations append to this data as a side effect, and no write depends on it",
  counter: "requests only increment this counter, and none is seen to read it",
  unread: "requests log their actions there, and none is seen to read it",
  unawaited: "requests call it as a side effect, and do not wait for its answer",
  batched: "the service sends one call for several requests, also when they do not overlap",
  grant: "it gives an OAuth token",
} as const;

export interface Log {
  readonly table: string;
  readonly reason: keyof typeof LOG_REASONS;
  /**
   * True if only race tests ignore the table. It is a ledger or has one writer, so an entry lost to a fault
   * may matter.
   */
  readonly isOnlyForRaces: boolean;
}

/** A table that more operations than this write to counts as a log, even if a read lists its rows. */
const WRITERS_MAX = 3;

/**
 * @param nameOf converts a table name to the form used in `accesses`
 * @param expectsMore whether operations are missing. They might write to any table, and so make it a log
 */
export function logsOf(
  usages: readonly Usage[],
  nameOf: (table: string) => string,
  expectsMore = false,
): Log[] {
  const writersOf = (table: string): Usage[] =>
    usages.filter(({ effects }) => effects.some((effect) => effect.table === table));
  const tables = [...new Set(usages.flatMap(({ effects }) => effects.map(({ table }) => table)))];
  const logs: Log[] = [];
  for (const table of tables.toSorted((a, b) => writersOf(b).length - writersOf(a).length)) {
    const writers = writersOf(table);
    const isOther = (effect: Effect): boolean =>
      effect.table !== table &&
      effect.isTemporary !== true &&
      !logs.some((log) => log.table === effect.table);
    // Whether the write is only a side effect: the request is a read, or it also stores something else.
    const isBeside = (each: Usage): boolean => each.isRead || each.effects.some(isOther);
    const isByProduct =
      writers.some(isBeside) && writers.every((each) => each.isOnlyForRaces || isBeside(each));
    const readers = usages.filter((usage) => readsFirst(usage, nameOf(table)));
    const own = writers.map(({ effects }) => effects.filter((effect) => effect.table === table));
    if (own.flat().every(asksForToken)) logs.push({ table, reason: "grant", isOnlyForRaces: false });
    else if (isByProduct && readers.every(({ isRead }) => isRead)) {
      // Accesses to files and SQLite do not appear as calls, so their readers are unknown.
      const isSeen = writers.some(({ accesses }) =>
        accesses.some(({ writes }) => writes.some(isNameOf(nameOf(table)))),
      );
      const isLedger = writers.filter((each) => recordsAmount(each, table)).length > writers.length / 2;
      const reason = reasonOf(table, writers, own, { isListed: readers.length > 0, isSeen, expectsMore });
      const isOnlyForRaces = writers.length === 1 || isLedger;
      // Do not treat the table as a log if a single-use request writes it, since the row may be what that
      // request grants.
      const mayBeGrant =
        (writers.length === 1 || reason === "counter") && !writers.every((each) => each.isRepeatable);
      if (reason !== null && !mayBeGrant) logs.push({ table, reason, isOnlyForRaces });
    }
  }
  return logs;
}

function reasonOf(
  table: string,
  writers: readonly Usage[],
  own: readonly (readonly Effect[])[],
  { isListed, isSeen, expectsMore }: Readonly<Record<"isListed" | "isSeen" | "expectsMore", boolean>>,
): Log["reason"] | null {
  const changes = own.map(changesIn);
  if (changes.some(({ deletions }) => deletions.length > 0)) return null;
  const inserts = changes.flatMap((each) => each.inserts);
  const updates = changes.flatMap((each) => each.updates);
  const isCounter = updates.every(isCount) && inserts.every(isFirstCount);
  if (!isCounter && !updates.every(isAppend)) return null;
  if (writers.length > WRITERS_MAX || expectsMore) return "log";
  if (isListed) return null;
  if (isCounter) return isSeen ? "counter" : null;
  if (writers.some(({ outside }) => outside.includes(table)))
    return writers.every(({ unawaited }) => unawaited.includes(table)) ? "unawaited" : null;
  if (!isSeen && writers.length === 1) return null;
  if (inserts.length === 0) return "unread";
  const words = changes.map((each) => each.inserts.flatMap(wordsIn));
  const namesAction =
    writers.length > 1
      ? new Set(words.map(String)).size > 1
      : inserts.every((each) => valuesOf(each).some(isTime));
  return namesAction && words.every(({ length }) => length > 0) && !inserts.some(hasAmount) ? "unread" : null;
}

/**
 * Whether an operation adds a row to the table that holds the amount by which it changes a number elsewhere.
 */
function recordsAmount({ effects }: Usage, table: string): boolean {
  const { inserts, updates } = changesIn(effects);
  const steps = updates
    .flatMap((update) => (update.table === table ? [] : update.fields))
    .map((field) => Math.abs(stepOf(field)));
  return inserts
    .flatMap((effect) => (effect.table === table ? valuesOf(effect) : []))
    .some((value) => steps.some((step) => step === Math.abs(numberOf(value))));
}

/** Matches table names, either of which may have a schema prefix. */
const isNameOf =
  (name: string) =>
  (other: string): boolean =>
    name === other || name.endsWith(`.${other}`) || other.endsWith(`.${name}`);

/**
 * Whether the first access to the table is a read. Later reads may just be a client library reading back a
 * row that it wrote.
 */
function readsFirst({ accesses }: Usage, name: string): boolean {
  const isIt = isNameOf(name);
  const first = accesses.find(({ reads, writes }) => reads.some(isIt) || writes.some(isIt));
  return first !== undefined && !first.writes.some(isIt);
}

/** Whether the call is an OAuth token request (RFC 6749, section 4). */
const asksForToken = ({ row, keyFields }: Effect): boolean =>
  keyFields.length === 0 && /(?:^|["&{])grant_type["=]/.test(JSON.stringify(row["body"] ?? null));

/** Whether the update only appends lines to a text, as in a log file. */
const isAppend = ({ fields }: RowUpdate): boolean =>
  fields.every(
    ({ from: [old], to: [now] }) =>
      typeof old === "string" && typeof now === "string" && now.startsWith(old) && now.endsWith("\n"),
  );

/** Whether a key is global. The key of a user's or resource's row would contain an id or an email address. */
const isOfNobody = (key: readonly unknown[]): boolean =>
  key.length > 0 &&
  key.every((part) => typeof part === "string" && !/[\d@]/.test(part.replace(/\d{4}-\d\d-\d\d/, "")));

const isCount = ({ key, fields }: RowUpdate): boolean =>
  isOfNobody(key) &&
  fields.some(growsByOne) &&
  fields.every((field) => growsByOne(field) || isTime(field.to[0]));

const valuesOf = ({ row, keyFields }: Effect): unknown[] =>
  valuesIn(Object.entries(row).flatMap(([name, value]) => (keyFields.includes(name) ? [] : [value])));

function isFirstCount(effect: Effect): boolean {
  const values = valuesOf(effect).filter((value) => !isTime(value));
  return (
    isOfNobody(effect.keyFields.map((name) => effect.row[name])) &&
    values.length > 0 &&
    values.every((value) => String(value) === "1")
  );
}

const wordsIn = (effect: Effect): unknown[] =>
  valuesOf(effect).filter((value) => typeof value === "string" && /^\D+$/.test(value));

/**
 * Whether the row contains an amount. Large numbers do not count, because ids are large in the simulation.
 */
const hasAmount = (effect: Effect): boolean =>
  valuesOf(effect).some((value) => /^-?[\d.]+$/.test(String(value)) && !isDistinctive(value));
