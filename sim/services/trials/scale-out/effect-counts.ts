/**
 * Counts the effects that contain request data, under names that are stable across runs. This excludes
 * heartbeats.
 */
import { CLIENTS } from "../../../engine/contract/program-steps.ts";
import { type Effect, netOf } from "../../stores/effect.ts";
import { isDistinctive } from "../aliases.ts";
import { changedRows } from "../evidence.ts";
import { insertsIn, isTime, leavesOf } from "../outcome.ts";
import type { InstanceReply } from "./cluster.ts";

/**
 * Maps each value that a request sent, and the id of each row that it wrote, to the request's index and the
 * value's path.
 */
export type Marks = ReadonlyMap<string, string>;

export interface EffectCount {
  readonly table: string;
  /** The numeric field that changed, or null for new rows. */
  readonly field: string | null;
  readonly amount: number;
  /** The request values (keys of `Marks`) that the row contains. */
  readonly values: readonly string[];
}

export type EffectCounts = ReadonlyMap<string, EffectCount>;

export interface Surplus extends EffectCount {
  readonly rule: "repeated-by-replica";
  /** The amount when only one instance runs. */
  readonly expected: number;
}

export const isPush = ({ machine }: Effect): boolean => machine === CLIENTS;

/**
 * Collects the values that identify each write's data. @param isOwn whether the write, and not a timer,
 * caused an effect
 */
export function marksOf<Write extends Pick<InstanceReply, "input" | "effects">>(
  writes: readonly Write[],
  isOwn: (effect: Effect, write: Write) => boolean,
): Marks {
  const marks = new Map<string, string>();
  for (const [at, write] of writes.entries()) {
    const ids = write.effects
      .filter((effect) => isOwn(effect, write))
      .flatMap(({ table, row, keyFields }) => keyFields.flatMap((name) => leavesOf(row[name], table)));
    const texts = leavesOf(write.input).filter(([, value]) => typeof value === "string");
    for (const [path, value] of [...texts, ...ids])
      if (isDistinctive(value) && !marks.has(String(value))) marks.set(String(value), `${at} ${path}`);
  }
  return marks;
}

/** Whether the row contains the value, possibly as a substring, but not as part of a longer number. */
export function carries(row: Effect["row"], value: string): boolean {
  const isNumber = /^\d+$/.test(value);
  return leavesOf(row).some(([, leaf]) =>
    isNumber ? !isTime(leaf) && String(leaf).split(/\D+/).includes(value) : String(leaf).includes(value),
  );
}

function marksIn(row: Effect["row"], marks: Marks): { values: string[]; names: string[] } {
  const values = [...marks.keys()].filter((value) => carries(row, value));
  return { values, names: [...new Set(values.map((value) => marks.get(value) as string))].sort() };
}

/**
 * Returns a key for a message pushed to a client, from its structure and the request data that it contains.
 */
export function pushName({ table, row }: Effect, marks: Marks): string {
  return JSON.stringify([
    table,
    [...new Set(leavesOf(row).map(([path]) => path))],
    marksIn(row, marks).names,
  ]);
}

/**
 * Counts new rows and numeric changes. @param isShown whether clients see a field; hidden ones may count each
 * instance's attempts
 */
export function countEffects(
  effects: readonly Effect[],
  marks: Marks,
  isShown: (table: string, field: string) => boolean,
): EffectCounts {
  const counts = new Map<string, EffectCount>();
  function add(table: string, field: string | null, row: Effect["row"], amount: number): void {
    const { values, names } = marksIn(row, marks);
    const name = JSON.stringify([table, field, names]);
    if (values.length > 0)
      counts.set(name, { table, field, values, amount: amount + (counts.get(name)?.amount ?? 0) });
  }
  const net = netOf(effects);
  for (const { table, row, count } of insertsIn(net)) add(table, null, row, count);
  for (const { table, before, after } of changedRows(net)) {
    if (before === null || after === null) continue;
    for (const [field, value] of Object.entries(after)) {
      const change = Math.abs(Number(value) - Number(before[field] ?? NaN));
      if (change > 0 && !isTime(value) && isShown(table, field)) add(table, field, after, change);
    }
  }
  return counts;
}

/**
 * Finds writes that are multiplied by running two instances. Under 1.5 times is fine, since two pollers reach
 * a job sooner.
 */
export function surplusOf(one: EffectCounts, all: EffectCounts): Surplus[] {
  return [...all].flatMap(([name, count]) => {
    const expected = one.get(name)?.amount ?? Infinity;
    const ratio = count.amount / expected;
    const isMore = ratio >= 1.5 && (count.field === null || Math.abs(ratio - Math.round(ratio)) < 0.05);
    return isMore ? { ...count, expected, rule: "repeated-by-replica" } : [];
  });
}
