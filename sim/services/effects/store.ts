/** What `watch-effects.ts` needs of each kind of store, and what the stores share. */
import { createHash } from "node:crypto";
import { isUtf8 } from "node:buffer";
import type { Data } from "../../engine/contract/history.ts";
import { numberIfExact } from "../backends/final-state/numbers.ts";
import type { Effect } from "./effect.ts";
import { type StateKind, surplus, type Tables } from "./stored-state.ts";

export type Description = Omit<Effect, "machine" | "count">;

/** An effect, with what an exact undo needs. */
export interface Change extends Description {
  readonly count: number;
  /** Where the store keeps the row, such as a qualified table or a key. */
  readonly place: string;
  /** The row without any loss, in the store's own encoding. */
  readonly stored: string;
}

/** Gives the first id of a range that is free and above `last`, or null if ids up to `max` have none. */
export type ClaimRange = (last: number, max: number) => number | null;

const IDS_PER_RANGE = 100_000;

export function createRanges(): ClaimRange {
  const taken = new Set<number>();
  return (last, max) => {
    let first = (Math.floor(Math.max(0, last) / IDS_PER_RANGE) + 1) * IDS_PER_RANGE;
    if (!Number.isSafeInteger(2 * first)) return null;
    while (taken.has(first)) first += IDS_PER_RANGE;
    if (first + IDS_PER_RANGE > max) return null;
    taken.add(first);
    return first;
  };
}

/** Its methods run within an event of its machine. They throw `UnavailableError` if it is worth trying again. */
export interface Store {
  /** The same value as after the last `take` means that nothing has changed. It can be called at any time. */
  version(): number;
  /** Work that needs no client to hold a lock. The first `take` does it at the latest. */
  prepare?(): void;
  /** All that has been committed since the last call, also by `undo`. The result of the first call is dropped. */
  take(): Change[];
  /** What it holds, unless a first `take` returns that. Large tables may be cut. */
  contents?(): Description[];
  /** Names the data whose changes `take` cannot see, such as `materialized view totals`. */
  uncaptured?(): string[];
  /** @param changes no two of them have equal rows */
  undo(changes: readonly Change[]): void;
  /**
   * Notes the present state, if undoing all changes would not bring it back.
   *
   * @returns brings it back, once the programs are gone
   */
  save?(): (undoAll: () => void) => void;
  separateIds?(claim: ClaimRange): void;
  /** Writes the difference to its part of a state. Call `take` just before. */
  load?(tablesOf: (kind: StateKind) => Tables, database: string): void;
}

/** The rows of one place. */
export interface Rows {
  readonly stored: readonly string[];
  readonly describe: (stored: string) => Description;
}

/** For stores without a log: compares what each place has now with what it had. */
export class Snapshot {
  readonly places = new Map<string, Rows>();
  private readonly changes: Change[] = [];
  private isSilent = false;

  /** @param rows null if the place is gone */
  update(place: string, rows: Rows | null): void {
    if (!this.isSilent) this.compare(place, this.places.get(place), rows);
    if (rows === null) this.places.delete(place);
    else this.places.set(place, rows);
  }

  /** For a caller that has replaced some rows of a place by itself. */
  noteReplaced(place: string, before: readonly string[], after: readonly string[]): void {
    const { describe } = this.places.get(place) as Rows;
    this.compare(place, { stored: before, describe }, { stored: after, describe });
  }

  /** For a store that may be large: its first `take` describes no rows. @param update brings this snapshot up to date */
  readers(update: () => void): Required<Pick<Store, "take" | "contents">> {
    this.isSilent = true;
    return {
      take: () => {
        update();
        this.isSilent = false;
        return this.take();
      },
      contents: () => {
        update();
        return [...this.places.values()].flatMap(({ stored, describe }) => stored.map(describe));
      },
    };
  }

  private compare(place: string, before: Rows | undefined, rows: Rows | null): void {
    const counts = new Map<string, number>();
    for (const stored of before?.stored ?? []) counts.set(stored, (counts.get(stored) ?? 0) - 1);
    for (const stored of rows?.stored ?? []) counts.set(stored, (counts.get(stored) ?? 0) + 1);
    for (const [stored, count] of counts) {
      if (count === 0) continue;
      this.changes.push({ ...((count > 0 ? rows : before) as Rows).describe(stored), count, place, stored });
    }
  }

  /** The changes whose undoing leaves these rows. */
  changesSince(place: string, rows: readonly string[]): Change[] {
    const now = this.places.get(place)?.stored ?? [];
    const changeOf = (count: number) => (stored: string) => ({
      table: place,
      row: {},
      keyFields: [],
      place,
      stored,
      count,
    });
    return [...surplus(now, rows).map(changeOf(1)), ...surplus(rows, now).map(changeOf(-1))];
  }

  /** Notes that all other places are gone. */
  keepOnly(places: Iterable<string>): void {
    const kept = new Set(places);
    for (const place of this.places.keys()) if (!kept.has(place)) this.update(place, null);
  }

  take(): Change[] {
    return this.changes.splice(0);
  }
}

/** By place: the stored rows that an undo has to delete, and those that it has to insert. */
export function undoSteps(changes: readonly Change[]): Map<string, { added: string[]; removed: string[] }> {
  const steps = new Map<string, { added: string[]; removed: string[] }>();
  for (const { place, stored, count } of changes) {
    const step = steps.get(place) ?? { added: [], removed: [] };
    steps.set(place, step);
    for (let left = Math.abs(count); left > 0; left--) step[count > 0 ? "added" : "removed"].push(stored);
  }
  return steps;
}

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.e+-]*/gi;

/** As `JSON.parse`, but a number that would lose digits becomes a text. */
export function parseExactly(json: string): Data {
  const value = JSON.parse(json) as Data;
  if (!/[\d.]{16}/.test(json)) return value;
  const exact = (token: string): string => (token[0] === '"' ? token : JSON.stringify(numberIfExact(token)));
  return JSON.parse(json.replaceAll(STRING_OR_NUMBER, exact)) as Data;
}

export function jsonOrText(text: string): Data {
  // An id such as `12e45` is valid JSON too.
  if (!/^\s*[[{"]|^(?:true|false|null|-?\d+(?:\.\d+)?)\s*$/.test(text)) return text;
  try {
    return parseExactly(text);
  } catch {
    return text;
  }
}

/** JSON parsed, other text as it is, and all else as a hash. */
export function contentOf(bytes: Buffer): Data {
  if (isUtf8(bytes) && !bytes.includes(0)) return jsonOrText(bytes.toString());
  return `sha256:${createHash("sha256").update(bytes).digest("hex").slice(0, 32)}`;
}

/** A key or a path with `*` for the parts that look like ids: `product:*:reviews` for `product:17:reviews`. */
export function patternOf(name: string): string {
  return name.replaceAll(/[^:/|]+/g, (part) => {
    if (!/[\d@]|.{20}/.test(part) || /^v\d$/.test(part)) return part;
    return `${/^[a-z]+[-_.](?=\d+$)/i.exec(part)?.[0] ?? ""}*`;
  });
}
