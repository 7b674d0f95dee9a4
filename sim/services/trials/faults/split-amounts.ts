/** Detects a request that has applied only some of its changes to amounts, such as a debit without its credit or its ledger row. */
import { numberIn, numbersIn, roundedAmount, sentNumbersIn } from "../amounts.ts";
import type { Observation } from "../observation.ts";
import type { RowChange } from "../outcome.ts";
import type { Stage } from "./attempt.ts";
import type { EffectDiff, Left } from "./effect-diff.ts";

interface FieldChange {
  /** The table, the row and the field. New rows of one table share their ids. */
  readonly id: string;
  readonly row: RowChange;
  readonly field: string;
  /** The difference between the new number and the old one. NaN unless the field held a number before and after. */
  readonly step: number;
  /** The numbers that the field has gained, without their signs. A list or a text can gain several. */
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

/** The changes of the full effect whose fields the request has not touched. */
function omittedIn({ missing, extra }: EffectDiff): FieldChange[] {
  const touched = new Set(fieldChangesIn(extra).map(({ id }) => id));
  return fieldChangesIn(missing).filter(({ id }) => !touched.has(id));
}

export const omittedFieldsIn = (diff: EffectDiff): string[] => omittedIn(diff).map(({ id }) => id);

const isOtherSide = (a: FieldChange, b: FieldChange): boolean =>
  a.row.table === b.row.table && a.field === b.field && a.step === -b.step;

/** Leaves out counters, and numbers that the request overwrites with a value from its body. */
function amountsAmong(changes: readonly FieldChange[], seen: Observation): FieldChange[] {
  const sent = sentNumbersIn(seen);
  const moved = changes.filter(({ step }) => Math.abs(step) > 0);
  const hasOpposite = ({ step }: FieldChange): boolean => moved.some((other) => other.step === -step);
  const added = moved.filter(
    (each) =>
      sent.includes(Math.abs(each.step)) || hasOpposite(each) || !sent.includes(each.gained[0] ?? NaN),
  );
  const larger = added.filter(({ step }) => Math.abs(step) !== 1);
  // A number that grows by one is usually a counter or the next id, which may have gaps.
  return added.filter((each) =>
    each.step === 1 ? added.some((other) => isOtherSide(each, other)) : larger.length > 0 || sent.includes(1),
  );
}

/** The amounts and ledger entries of the full effect, divided into those that were stored and those that were not. */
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
      // A row with other values, such as a pending transfer, does not claim that the amount has moved.
      // After a recorded failure, a second entry may have reversed the first.
      ...entries.filter(
        ({ row }) => diff.extent !== "recorded" && !diff.missing.some((each) => each === row),
      ),
    ],
    omitted: [...amounts, ...entries].filter(({ id, row }) =>
      omitted.some((each) => each.id === id && each.row === row),
    ),
  };
}

/** Whether only one of two new rows with opposite amounts was stored, as in a double-entry ledger without stored balances. */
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

/** Whether only one side of a transfer between two rows of a table was stored. Ignoring the error does not excuse that. */
export function splitsTransfer(stage: Stage): boolean {
  if (splitsPostings(stage)) return true;
  const { applied, omitted } = partsOf(stage, []);
  const isOnlyEffect = fullEffectOf(stage.diff).length === 2;
  return applied.some(
    (each) =>
      // Counters by status also move by one in opposite directions, beside the row whose status changes.
      (Math.abs(each.step) !== 1 || isOnlyEffect) && omitted.some((other) => isOtherSide(each, other)),
  );
}

/** Whether some amounts or ledger entries were stored, and others were not. */
export function splitsAmounts(stage: Stage, bestEffortFields: readonly string[] = []): boolean {
  const { applied, omitted } = partsOf(stage, bestEffortFields);
  return (applied.length > 0 && omitted.length > 0) || splitsTransfer(stage);
}
