/**
 * Detects a request that has applied only some of its changes to amounts, such as a debit without its credit
 * or its ledger row.
 */
import { numberIn, numbersIn, roundedAmount, sentNumbersIn } from "../amounts.ts";
import { type Observation, sentCallsIn } from "../observation.ts";
import type { RowChange } from "../outcome.ts";
import type { Attempt, Stage } from "./attempt.ts";
import type { EffectDiff, Left } from "./effect-diff.ts";

interface FieldChange {
  /** Identifies the table, row and field. The same field has the same id in all new rows of a table. */
  readonly id: string;
  readonly row: RowChange;
  readonly field: string;
  /**
   * The difference between the new number and the old one. NaN unless the field held a number before and
   * after.
   */
  readonly step: number;
  /**
   * The absolute values of the numbers that newly appear in the field. A list or a string can gain several.
   */
  readonly gained: readonly number[];
}

function fieldChangesIn(rows: readonly Left[]): FieldChange[] {
  return rows.flatMap((row) =>
    [...(row.isOutside ? [] : (row.after ?? []))].flatMap(([field, value]) => {
      const old = row.before?.get(field);
      if (old === value) return [];
      const kept = numbersIn(old ?? "");
      const gained = numbersIn(value).filter((each) => kept.splice(kept.indexOf(each) >>> 0, 1).length === 0);
      const step = roundedAmount(numberIn(value) - numberIn(old));
      return { id: `${row.table} ${row.key} ${field}`, row, field, step, gained };
    }),
  );
}

const fullEffectOf = ({ rows, extra, missing }: EffectDiff): Left[] => [
  ...rows.filter((row) => !extra.includes(row)),
  ...missing,
];

/** The field changes that a fault-free run makes, and that this run did not make in any form. */
function omittedIn({ missing, extra }: EffectDiff): FieldChange[] {
  const touched = new Set(fieldChangesIn(extra).map(({ id }) => id));
  return fieldChangesIn(missing).filter(({ id }) => !touched.has(id));
}

export const omittedFieldsIn = (diff: EffectDiff): string[] => omittedIn(diff).map(({ id }) => id);

const isOtherSide = (a: FieldChange, b: FieldChange): boolean =>
  a.row.table === b.row.table && a.field === b.field && a.step === -b.step;

/**
 * Selects the changes to amounts. Excludes counters, and numbers that the request overwrites with a value
 * from its body.
 */
function amountsAmong(changes: readonly FieldChange[], seen: Observation): FieldChange[] {
  const sent = sentNumbersIn(seen);
  const moved = changes.filter(({ step }) => Math.abs(step) > 0);
  const hasOpposite = ({ step }: FieldChange): boolean => moved.some((other) => other.step === -step);
  const added = moved.filter(
    (each) =>
      sent.includes(Math.abs(each.step)) || hasOpposite(each) || !sent.includes(each.gained[0] ?? NaN),
  );
  const larger = added.filter(({ step }) => Math.abs(step) !== 1);
  // Keep a change of +1 only if it has an opposite, as in a transfer. Otherwise it is usually a counter or
  // the next id.
  return added.filter((each) =>
    each.step === 1 ? added.some((other) => isOtherSide(each, other)) : larger.length > 0 || sent.includes(1),
  );
}

/**
 * The amounts and ledger entries of the full effect, divided into those that were stored and those that were
 * not.
 */
function partsOf({ diff, seen }: Stage, bestEffortFields: readonly string[]) {
  const changes = fieldChangesIn(fullEffectOf(diff)).filter(({ id }) => !bestEffortFields.includes(id));
  const amounts = amountsAmong(changes, seen);
  const recorded = new Set(
    amounts.flatMap(({ step, gained }) => [Math.abs(step), ...gained.filter((each) => each > 1)]),
  );
  const entries = changes.filter(
    ({ step, gained }) => Number.isNaN(step) && gained.some((each) => recorded.has(each)),
  );
  const [stored, omitted] = [fieldChangesIn(diff.rows), omittedIn(diff)];
  return {
    applied: [
      ...amounts.filter(({ id }) => stored.some((each) => each.id === id)),
      // Skip ledger rows with other values, such as a pending transfer. Skip all after a recorded failure,
      // since a second entry may have reversed the first.
      ...entries.filter(
        ({ row }) => diff.extent !== "recorded" && !diff.missing.some((each) => each === row),
      ),
    ],
    omitted: [...amounts, ...entries].filter(({ id, row }) =>
      omitted.some((each) => each.id === id && each.row === row),
    ),
  };
}

/**
 * Whether only one of two new rows with opposite amounts was stored, as in a double-entry ledger without
 * stored balances.
 */
function splitsPostings({ diff }: Stage): boolean {
  const postingsIn = (changes: readonly FieldChange[]): FieldChange[] =>
    changes
      .filter(({ row }) => row.before === null)
      .map((each) => ({ ...each, step: numberIn(each.row.after?.get(each.field)) }))
      .filter(({ step }) => Math.abs(step) > 0);
  const omitted = postingsIn(omittedIn(diff));
  const stored = postingsIn(fieldChangesIn(diff.rows));
  return stored.some(
    (each) =>
      omitted.some((other) => isOtherSide(each, other)) && !stored.some((other) => isOtherSide(each, other)),
  );
}

/**
 * Whether two new rows book the client's amount on two accounts, with debit and credit marked by a flag or by
 * separate columns.
 */
function isDoubleEntry(a: RowChange, b: RowChange, seen: Observation): boolean {
  const wordsIn = (text: string): string[] => text.match(/[\p{L}\d@._-]+/gu) ?? [];
  const sentWords = new Set(
    sentCallsIn(seen).flatMap(({ request }) => wordsIn(`${request.summary} ${request.body}`)),
  );
  const isSent = (value: string): boolean => sentWords.has(value.replaceAll('"', ""));
  const columns = [...(a.after ?? [])].map(([name, value]) => [value, b.after?.get(name) ?? ""] as const);
  const differing = columns.filter(([x, y]) => x !== y && wordsIn(`${x} ${y}`).length === 2);
  // Find the columns that may name the two accounts. Accept numeric ids that were not sent, as one may come
  // from the session.
  const accounts = differing.filter((pair) => pair.every(isSent) || pair.every((value) => /\d/.test(value)));
  return accounts.some((account) => {
    const sent = sentNumbersIn(seen);
    const isAmount = (value: string): boolean =>
      numberIn(value) > 0 &&
      sent.filter((each) => each === numberIn(value)).length > Number(account.includes(value));
    const sides = differing.filter((pair) => pair !== account);
    const hasFlag = sides.some((pair) => pair.every((value) => !isSent(value) && !/\d/.test(value)));
    return (
      (hasFlag && columns.some(([x, y]) => x === y && isAmount(x))) ||
      sides.some(([x, y]) => isAmount(x) && !numberIn(y) && sides.some(([p, q]) => p === y && q === x))
    );
  });
}

/**
 * Whether only one row of a debit and credit pair was stored, where the amounts have no sign to tell them
 * apart.
 */
function splitsDoubleEntry({ diff, seen }: Stage, bestEffortFields: readonly string[]): boolean {
  const required = omittedIn(diff).filter(
    ({ id, row }) => row.before === null && !bestEffortFields.includes(id),
  );
  return [...new Set(required.map(({ row }) => row))].some((lost) =>
    diff.rows.some(
      (row) => row.table === lost.table && row.before === null && isDoubleEntry(row, lost, seen),
    ),
  );
}

/**
 * The signed numbers stored directly in a column of a row or list item. Logs nest theirs in a message or
 * payload, and yield none.
 */
function bookedIn({ row, field, gained }: FieldChange): number[] {
  // Skip nested fields, except for the wrappers that Redis streams (`fields`) and MongoDB (`$numberDecimal`)
  // add.
  if (field.replace(/\[\]\.(?:fields\.)?|\.\$/, "").includes(".")) return [];
  const values = (row.after?.get(field) ?? "").split(", ").map(numberIn);
  return values.some(Number.isNaN) ? [] : values.filter((value) => gained.includes(Math.abs(value)));
}

/**
 * Whether a balance changed but the one ledger row that records it is missing, even if the service ignored
 * the insert's error.
 */
export function losesLedgerRow(
  stage: Stage,
  { appendedTables = [], bestEffortFields = [] }: Attempt,
): boolean {
  const { applied, omitted } = partsOf(stage, []);
  const sizes = new Set(
    applied.flatMap(({ id, step }) => (bestEffortFields.includes(id) ? [] : Math.abs(step))),
  );
  return omitted.some((entry) => {
    const { table } = entry.row;
    if (!appendedTables.includes(table)) return false;
    const kept = applied.filter(({ step, row }) => Number.isNaN(step) && row.table !== table);
    // A ledger entry is optional if another row, such as an order, records the amount, unless only the entry
    // is negative.
    const isOnlyRecord = (value: number): boolean =>
      value < 0 ? kept.flatMap(bookedIn).every((other) => other > 0) : kept.length === 0;
    return bookedIn(entry).some((value) => value !== 1 && sizes.has(Math.abs(value)) && isOnlyRecord(value));
  });
}

/**
 * Whether only one side of a transfer between two rows was stored. That is a bug even if the service ignored
 * the error.
 */
export function splitsTransfer(stage: Stage): boolean {
  if (splitsPostings(stage)) return true;
  const { applied, omitted } = partsOf(stage, []);
  const isOnlyEffect = fullEffectOf(stage.diff).length === 2;
  // Two opposite rows count as a transfer only if nothing else is written. Otherwise they may just be
  // notifications.
  if (isOnlyEffect && splitsDoubleEntry(stage, [])) return true;
  return applied.some(
    (each) =>
      // Opposite changes of 1 may just be per-status counters, so they count as a transfer only if nothing
      // else changes.
      (Math.abs(each.step) !== 1 || isOnlyEffect) && omitted.some((other) => isOtherSide(each, other)),
  );
}

/** Whether some amounts or ledger entries were stored, and others were not. */
export function splitsAmounts(stage: Stage, bestEffortFields: readonly string[] = []): boolean {
  const { applied, omitted } = partsOf(stage, bestEffortFields);
  return (
    (applied.length > 0 && omitted.length > 0) ||
    splitsTransfer(stage) ||
    splitsDoubleEntry(stage, bestEffortFields)
  );
}
