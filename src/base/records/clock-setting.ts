/**
 * An expiry time refers to the wall clock as it was set when the record was stored. So a stored record notes
 * by how much that clock had been set back until then, and readers subtract the later steps (see
 * `wall-steps.ts`). A step therefore changes no record. Until the first step, records have no note at all.
 *
 * The note exists only in this node's memory. Its key is a symbol, which a spread copies and JSON omits.
 */
import type { CacheRecord } from "../record.ts";

const SETTING = Symbol("clock setting");

interface NotedRecord extends CacheRecord {
  /** The note repeats the expiry time, so that it does not apply to a copy with another one. */
  readonly [SETTING]?: { readonly expireAtMs: number; readonly setBackMs: number };
}

/** The total of the backward steps before the record was stored, or undefined if it has no note. */
export function settingOf(record: NotedRecord): number | undefined {
  const note = record[SETTING];
  return note?.expireAtMs === record.expireAtMs ? note.setBackMs : undefined;
}

/** Returns the record with this note, unless it has one already. */
export function withSetting(record: CacheRecord, setBackMs: number): NotedRecord {
  if (settingOf(record) !== undefined) return record;
  return { ...record, [SETTING]: { expireAtMs: record.expireAtMs, setBackMs } };
}
