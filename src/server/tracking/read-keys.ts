/**
 * The tracking table: which keys each client has read. A client is notified once when a key changes, and then not until it
 * rereads it.
 *
 * A key is tracked from before its read starts. Changes that arrive during the read are compared with its result when it
 * completes.
 */
import { type Clock, inBackground, ms, type TimerHandle } from "@phyxius/clock";
import type { KeyChange } from "../../operations/follow-changes.ts";
import type { Entry } from "../../operations/keyed-operations.ts";
import { TUNABLES } from "../tunables.ts";

export interface ReadKeysParts<Reader> {
  /** Tells a reader to discard its cached copy of a key. */
  readonly notify: (reader: Reader, key: string) => void;
  /** Whether the reader already knows of the change, or has opted out of being notified. */
  readonly ignores: (reader: Reader, change: KeyChange) => boolean;
}

export interface ReadKeys<Reader> {
  /**
   * Registers a read that is about to start. Call the returned function with the entry that was read, or with null if the read
   * failed.
   */
  begin(reader: Reader, database: number, key: string): (read: Entry | null) => void;
  /** Reports a change of the key, and notifies the readers whose copies it makes stale. */
  change(database: number, key: string, change: KeyChange): void;
  /** Stops tracking the key for the reader. Returns whether it was being tracked. */
  drop(reader: Reader, database: number, key: string): boolean;
  /** Stops tracking all keys for the reader. Returns whether there were any. */
  dropAll(reader: Reader): boolean;
  /** The most recently tracked keys of the reader. */
  lastRead(reader: Reader, countMax: number): readonly string[];
  /** Sets the maximum number of tracked keys, or 0 for no limit. Beyond it, the oldest keys are invalidated. */
  limit(keysMax: number): void;
  readonly size: number;
  /** The number of tracked pairs of a reader and a key. */
  readonly items: number;
  /** The number of tracked reads that are scheduled for invalidation when their values expire. */
  readonly ending: number;
}

interface Seen<Reader> {
  readonly reader: Reader;
  readonly name: string;
  /** The result of the first completed read, or undefined if there is none yet. */
  first: Entry | undefined;
  /** The number of reads in progress. */
  reading: number;
  /** The changes reported while reads were in progress. Null means that everything may have changed. */
  changes: (KeyChange | null)[];
  /** The tick in which the value that was read expires, or 0 if no expiry is scheduled. */
  endTick: number;
}

const TICK_MS = 100;

export function createReadKeys<Reader>(
  clock: Clock,
  { notify, ignores }: ReadKeysParts<Reader>,
): ReadKeys<Reader> {
  const readers = new Map<string, Map<Reader, Seen<Reader>>>();
  const names = new Map<Reader, Set<string>>();
  /** The tracked reads whose values expire in each tick, by tick number. */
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
    // Remove the scheduled expiry now, because it may be days away.
    const others = ends.get(seen.endTick);
    others?.delete(seen);
    if (others?.size === 0) ends.delete(seen.endTick);
    // Keep the entry while a read is in progress, because that read must still learn of changes.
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
        // The entry was removed during the read.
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

/**
 * Whether a change makes the entry stale. Replicas may report an old change late, so this compares the versions' increasing
 * counters.
 */
function isNews({ version, hasValue }: KeyChange, { version: known, value }: Entry): boolean {
  if (!hasValue && value === undefined) return false;
  if (known === null) return true;
  if (version === known) return !hasValue;
  return Number.parseInt(version, 10) >= Number.parseInt(known, 10);
}
