/** Breaks a request's effects on stored rows down into per-field changes. */
import type { Effect } from "../stores/effect.ts";
import { insertsIn, leavesOf, updatesIn } from "./outcome.ts";

/** The old and new values of a field. The items of an array share one path, so there may be several. */
export interface FieldUpdate {
  /** The table and field, such as `notes.version`. */
  readonly path: string;
  readonly from: readonly unknown[];
  readonly to: readonly unknown[];
}

export interface RowUpdate {
  readonly table: string;
  readonly key: readonly unknown[];
  readonly fields: readonly FieldUpdate[];
}

export interface RowChanges {
  readonly inserts: readonly Effect[];
  readonly updates: readonly RowUpdate[];
  readonly deletions: readonly Effect[];
}

const keyOf = ({ row, keyFields }: Effect): unknown[] => keyFields.map((name) => row[name]);

export function changesIn(effects: readonly Effect[]): RowChanges {
  const inserts = insertsIn(effects);
  const { pairs } = updatesIn(effects, inserts);
  const updates = pairs.flatMap(([old, now]) =>
    now === undefined ? [] : { table: old.table, key: keyOf(old), fields: fieldUpdates(old, now) },
  );
  return { inserts, updates, deletions: pairs.flatMap(([old, now]) => (now === undefined ? old : [])) };
}

function fieldUpdates(old: Effect, now: Effect): FieldUpdate[] {
  const counts = new Map<string, Map<unknown, number>>();
  for (const [{ row, table }, step] of [
    [old, -1],
    [now, 1],
  ] as const) {
    for (const [path, value] of leavesOf(row, table)) {
      const own = counts.get(path) ?? new Map<unknown, number>();
      counts.set(path, own.set(value, (own.get(value) ?? 0) + step));
    }
  }
  return [...counts].flatMap(([path, own]) => {
    const valuesWith = (sign: number): unknown[] =>
      [...own].filter(([, count]) => Math.sign(count) === sign).map(([value]) => value);
    const [from, to] = [valuesWith(-1), valuesWith(1)];
    return from.length + to.length === 0 ? [] : { path, from, to };
  });
}

/** Also parses strings, because databases return large integers as strings. */
const integerOf = ([value, ...others]: readonly unknown[]): number =>
  others.length === 0 && /^\d+$/.test(String(value)) ? Number(value) : NaN;

export const growsByOne = ({ from, to }: FieldUpdate): boolean => integerOf(to) - integerOf(from) === 1;
