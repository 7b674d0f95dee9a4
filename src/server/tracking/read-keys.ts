/**
 * Which keys clients have read, and have to be notified of when these change: each once, until it is read again.
 *
 * A key counts from before its read begins. What changes while it is read is compared with what was read, once that is known.
 */
import { type Clock, inBackground, ms, type TimerHandle } from "@phyxius/clock";
import type { KeyChange } from "../../operations/follow-changes.ts";
import type { Entry } from "../../operations/keyed-operations.ts";
import { TUNABLES } from "../tunables.ts";

export interface ReadKeysParts<Reader> {
  /** Has a reader give up what it knows of a key. */
  readonly notify: (reader: Reader, key: string) => void;
  /** Whether a reader knows of the change, or does not want to. */
  readonly ignores: (reader: Reader, change: KeyChange) => boolean;
}

export interface ReadKeys<Reader> {
  /** The reader is about to read the key. Returns what to call with what it got; null when that is not known. */
  begin(reader: Reader, database: number, key: string): (read: Entry | null) => void;
  /** The key has changed. Notifies the clients that have read something else there. */
  change(database: number, key: string, change: KeyChange): void;
  /** True if the reader would have been notified of the next change. */
  drop(reader: Reader, database: number, key: string): boolean;
  /** The same for all that the reader has read. */
  dropAll(reader: Reader): boolean;
  /** The most recently tracked keys of the reader. */
  lastRead(reader: Reader, countMax: number): readonly string[];
  /** Beyond so many keys, readers are notified of those that were read first; 0 for no limit. */
  limit(keysMax: number): void;
  readonly size: number;
  /** The sum of the keys of each reader. */
  readonly items: number;
  /** For so many values it waits until their time is over. */
  readonly ending: number;
}

interface Seen<Reader> {
  readonly reader: Reader;
  readonly name: string;
  /** What the first read got; undefined while there is none. */
  first: Entry | undefined;
  /** So many reads are under way. */
  reading: number;
  /** What has changed meanwhile; null for everything. */
  changes: (KeyChange | null)[];
  /** The tick in which the time of what it got is over; 0 if nobody waits for that. */
  endTick: number;
}

const TICK_MS = 100;

/** @param notify makes a reader give up what it knows of a key */
export function createReadKeys<Reader>(
  clock: Clock,
  { notify, ignores }: ReadKeysParts<Reader>,
): ReadKeys<Reader> {
  const readers = new Map<string, Map<Reader, Seen<Reader>>>();
  const names = new Map<Reader, Set<string>>();
  /** What ends in a tick, by the number of the tick. */
  const ends = new Map<number, Set<Seen<Reader>>>();
  let keysMax = TUNABLES["tracking-table-max-keys"];
  let lastTick = 0;
  let ticking: TimerHandle | null = null;

  const nameOf = (database: number, key: string): string => `${database} ${key}`;
  const keyOf = (name: string): string => name.slice(name.indexOf(" ") + 1);
  const tickOf = (monoMs: number): number => Math.ceil(monoMs / TICK_MS);
  const lastOver = (): number => tickOf(clock.now().monoMs - TICK_MS);

  function forget(reader: Reader, name: string): void {
    const seen = readers.get(name)?.get(reader);
    if (seen === undefined) return;
    seen.first = undefined;
    // Its time may be days.
    const others = ends.get(seen.endTick);
    others?.delete(seen);
    if (others?.size === 0) ends.delete(seen.endTick);
    // Whoever reads it at the moment still has to hear.
    if (seen.reading > 0) return;
    const left = readers.get(name);
    left?.delete(reader);
    if (left?.size === 0) readers.delete(name);
    const own = names.get(reader);
    own?.delete(name);
    if (own?.size === 0) names.delete(reader);
  }

  function outdate(reader: Reader, name: string): void {
    forget(reader, name);
    notify(reader, keyOf(name));
  }

  function trim(): void {
    if (keysMax === 0 || readers.size <= keysMax) return;
    for (const [oldest, its] of readers) {
      for (const [reader, { first }] of its) if (first !== undefined) outdate(reader, oldest);
      if (readers.size <= keysMax) return;
    }
  }

  function tick(): void {
    for (const now = lastOver(); lastTick < now;) {
      const ended = ends.get(++lastTick) ?? [];
      ends.delete(lastTick);
      for (const { reader, name } of ended) outdate(reader, name);
    }
    if (ends.size > 0) return;
    ticking?.cancel();
    ticking = null;
  }

  function endLater(seen: Seen<Reader>, remainingMs: number): void {
    if (!Number.isFinite(remainingMs)) return;
    seen.endTick = tickOf(clock.now().monoMs + remainingMs);
    const others = ends.get(seen.endTick) ?? new Set();
    ends.set(seen.endTick, others.add(seen));
    if (ticking !== null) return;
    lastTick = lastOver();
    ticking = inBackground(clock).interval(ms(TICK_MS), tick);
  }

  return {
    begin(reader, database, key) {
      const name = nameOf(database, key);
      const all = readers.get(name) ?? new Map<Reader, Seen<Reader>>();
      readers.set(name, all);
      const known = all.get(reader);
      const seen = known ?? { reader, name, first: undefined, reading: 0, changes: [], endTick: 0 };
      all.set(reader, seen);
      seen.reading++;
      const own = names.get(reader) ?? new Set();
      names.set(reader, own.add(name));
      return (read) => {
        seen.reading--;
        const { changes, first } = seen;
        if (seen.reading === 0) seen.changes = [];
        // It is gone.
        if (readers.get(name)?.get(reader) !== seen) return;
        if (read === null) {
          if (first === undefined) forget(reader, name);
          return;
        }
        seen.first ??= read;
        const isOutdated =
          (first !== undefined && first.version !== read.version) ||
          changes.some((change) => change === null || isNews(change, read));
        if (isOutdated) outdate(reader, name);
        else if (first === undefined && read.value !== undefined) endLater(seen, read.remainingMs);
        trim();
      };
    },
    change(database, key, change) {
      const name = nameOf(database, key);
      for (const [reader, seen] of readers.get(name) ?? []) {
        if (ignores(reader, change)) continue;
        if (seen.reading > 0) seen.changes.push(change);
        if (seen.first !== undefined && isNews(change, seen.first)) outdate(reader, name);
      }
    },
    drop(reader, database, key) {
      const name = nameOf(database, key);
      const wasRead = readers.get(name)?.get(reader)?.first !== undefined;
      forget(reader, name);
      return wasRead;
    },
    dropAll(reader) {
      const own = [...(names.get(reader) ?? [])];
      for (const name of own) {
        const seen = readers.get(name)?.get(reader);
        if (seen !== undefined && seen.reading > 0) seen.changes.push(null);
        forget(reader, name);
      }
      return own.length > 0;
    },
    lastRead: (reader, countMax) => [...(names.get(reader) ?? [])].slice(-countMax).map(keyOf),
    limit(given) {
      keysMax = given;
      trim();
    },
    get items() {
      return [...names.values()].reduce((sum, { size }) => sum + size, 0);
    },
    get size() {
      return readers.size;
    },
    get ending() {
      return [...ends.values()].reduce((sum, { size }) => sum + size, 0);
    },
  };
}

/** Versions begin with a number that only grows. Replicas report a change one after the other, some long after it was read. */
function isNews({ version, hasValue }: KeyChange, { version: known, value }: Entry): boolean {
  if (!hasValue && value === undefined) return false;
  if (known === null) return true;
  if (version === known) return !hasValue;
  return Number.parseInt(version, 10) >= Number.parseInt(known, 10);
}
