/** A value that is transient in a fault-free run, such as the status `running`, but remains after a fault. */
import type { RowChange } from "../outcome.ts";

export interface StuckValue {
  readonly table: string;
  readonly field: string;
  readonly value: string;
}

const has = ({ table, after }: RowChange, stuck: StuckValue): boolean =>
  table === stuck.table && after?.get(stuck.field) === stuck.value;

/**
 * Finds temporary field values that a fault left in place.
 * @param left the rows after the fault
 * @param steps the rows after each call of the fault-free run
 * @param whole the rows at the end of the fault-free run
 */
export function stuckValuesIn(
  left: readonly RowChange[],
  steps: readonly RowChange[],
  whole: readonly RowChange[],
): StuckValue[] {
  return left.flatMap(({ table, key, before, after }) => {
    const isIn = (rows: readonly RowChange[], stuck: StuckValue): boolean =>
      rows.some((row) => row.key === key && has(row, stuck));
    return [...(after ?? [])]
      .map(([field, value]) => ({ table, field, value }))
      .filter((each) => before?.get(each.field) !== each.value && isIn(steps, each) && !isIn(whole, each));
  });
}

/**
 * Whether the value is non-empty. An empty field may just be optional, and does not indicate work in
 * progress.
 */
export const isSet = ({ value }: StuckValue): boolean => !["null", '""', "false", "0", "new"].includes(value);

export const isSameValue = (a: StuckValue, b: StuckValue): boolean =>
  a.table === b.table && a.field === b.field && a.value === b.value;

/** Picks the most informative value, preferring a string to a number or a timestamp. */
export const clearestOf = (values: readonly StuckValue[]): StuckValue | undefined =>
  values.filter(isSet).find(({ value }) => value.startsWith('"')) ?? values.find(isSet) ?? values[0];
