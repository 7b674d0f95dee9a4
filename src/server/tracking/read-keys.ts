/**
 * The tracking table: which keys each client has read. A client is notified once when a key changes, and then
 * not until it rereads it.
 *
 * A key is tracked from before its read starts. Changes that arrive during the read are compared with its
 * result when it completes.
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

interface TrackedRead<Reader> {
  readonly reader: Reader;
  readonly name: string;
  /** The result of the first completed read, or undefined if there is none yet. */
  first: Entry | undefined;
  reading: number;
  /** The changes reported while reads were in progress. Null means that everything may have changed. */
  changes: (KeyChange | null)[];
  /** The tick in which the value that was read expires, or 0 if no expiry is scheduled. */
  endTick: number;
}

const TICK_MS = 100;

const nameOf = (database: number, key: string): string => `${database} ${key}`;
const keyOf = (name: string): string => name.slice(name.indexOf(" ") + 1);
const tickOf = (monoMs: number): number => Math.ceil(monoMs / TICK_MS);

export class ReadKeys<Reader> {
  private readonly clock: Clock;
  private readonly parts: ReadKeysParts<Reader>;
  private readonly readers = new Map<string, Map<Reader, TrackedRead<Reader>>>();
  private readonly names = new Map<Reader, Set<string>>();
  /** The tracked reads whose values expire in each tick, by tick number. */
  private readonly ends = new Map<number, Set<TrackedRead<Reader>>>();
  private keysMax = TUNABLES["tracking-table-max-keys"];
  private lastTick = 0;
  private ticking: TimerHandle | null = null;

  constructor(clock: Clock, parts: ReadKeysParts<Reader>) {
    this.clock = clock;
    this.parts = parts;
  }

  get size(): number {
    return this.readers.size;
  }

  /** The number of tracked pairs of a reader and a key. */
  get items(): number {
    return [...this.names.values()].reduce((sum, { size }) => sum + size, 0);
  }

  /** The number of tracked reads that are scheduled for invalidation when their values expire. */
  get ending(): number {
    return [...this.ends.values()].reduce((sum, { size }) => sum + size, 0);
  }

  /**
   * Registers a read that is about to start. Call the returned function with the entry read, or with null
   * after a failure.
   */
  begin(reader: Reader, database: number, key: string): (read: Entry | null) => void {
    const name = nameOf(database, key);
    const all = this.readers.get(name) ?? new Map<Reader, TrackedRead<Reader>>();
    this.readers.set(name, all);
    const known = all.get(reader);
    const seen = known ?? { reader, name, first: undefined, reading: 0, changes: [], endTick: 0 };
    all.set(reader, seen);
    seen.reading++;
    const own = this.names.get(reader) ?? new Set();
    this.names.set(reader, own.add(name));
    return (read) => this.endRead(seen, read);
  }

  /** Reports a change of the key, and notifies the readers whose copies it makes stale. */
  change(database: number, key: string, change: KeyChange): void {
    const name = nameOf(database, key);
    for (const [reader, seen] of this.readers.get(name) ?? []) {
      if (this.parts.ignores(reader, change)) continue;
      if (seen.reading > 0) seen.changes.push(change);
      if (seen.first !== undefined && makesStale(change, seen.first)) this.invalidate(reader, name);
    }
  }

  /** Stops tracking the key for the reader. Returns whether it was being tracked. */
  drop(reader: Reader, database: number, key: string): boolean {
    const name = nameOf(database, key);
    const wasRead = this.readers.get(name)?.get(reader)?.first !== undefined;
    this.forget(reader, name);
    return wasRead;
  }

  /** Stops tracking all keys for the reader. Returns whether there were any. */
  dropAll(reader: Reader): boolean {
    const own = [...(this.names.get(reader) ?? [])];
    for (const name of own) {
      const seen = this.readers.get(name)?.get(reader);
      if (seen !== undefined && seen.reading > 0) seen.changes.push(null);
      this.forget(reader, name);
    }
    return own.length > 0;
  }

  lastRead(reader: Reader, countMax: number): readonly string[] {
    return [...(this.names.get(reader) ?? [])].slice(-countMax).map(keyOf);
  }

  /**
   * Sets the maximum number of tracked keys, or 0 for no limit. Beyond it, the oldest keys are invalidated.
   */
  limit(keysMax: number): void {
    this.keysMax = keysMax;
    this.trim();
  }

  private endRead(seen: TrackedRead<Reader>, read: Entry | null): void {
    seen.reading--;
    const { reader, name, changes, first } = seen;
    if (seen.reading === 0) seen.changes = [];
    // Do nothing if tracking of this key for this reader was dropped while the read was in progress.
    if (this.readers.get(name)?.get(reader) !== seen) return;
    if (read === null) {
      if (first === undefined) this.forget(reader, name);
      return;
    }
    seen.first ??= read;
    const isOutdated =
      (first !== undefined && first.version !== read.version) ||
      changes.some((change) => change === null || makesStale(change, read));
    if (isOutdated) this.invalidate(reader, name);
    else if (first === undefined && read.value !== undefined) this.endLater(seen, read.remainingMs);
    this.trim();
  }

  private forget(reader: Reader, name: string): void {
    const seen = this.readers.get(name)?.get(reader);
    if (seen === undefined) return;
    seen.first = undefined;
    // Unschedule the invalidation for this value's expiry now. Otherwise the entry could stay in memory for
    // days.
    const others = this.ends.get(seen.endTick);
    others?.delete(seen);
    if (others?.size === 0) this.ends.delete(seen.endTick);
    // Keep the entry while a read is in progress, because that read must still learn of changes.
    if (seen.reading > 0) return;
    const left = this.readers.get(name);
    left?.delete(reader);
    if (left?.size === 0) this.readers.delete(name);
    const own = this.names.get(reader);
    own?.delete(name);
    if (own?.size === 0) this.names.delete(reader);
  }

  private invalidate(reader: Reader, name: string): void {
    this.forget(reader, name);
    this.parts.notify(reader, keyOf(name));
  }

  private trim(): void {
    if (this.keysMax === 0 || this.readers.size <= this.keysMax) return;
    for (const [oldest, its] of this.readers) {
      for (const [reader, { first }] of its) if (first !== undefined) this.invalidate(reader, oldest);
      if (this.readers.size <= this.keysMax) return;
    }
  }

  private tick(): void {
    for (const now = this.lastOver(); this.lastTick < now;) {
      const ended = this.ends.get(++this.lastTick) ?? [];
      this.ends.delete(this.lastTick);
      for (const { reader, name } of ended) this.invalidate(reader, name);
    }
    if (this.ends.size > 0) return;
    this.ticking?.cancel();
    this.ticking = null;
  }

  private endLater(seen: TrackedRead<Reader>, remainingMs: number): void {
    if (!Number.isFinite(remainingMs)) return;
    seen.endTick = tickOf(this.clock.now().monoMs + remainingMs);
    const others = this.ends.get(seen.endTick) ?? new Set();
    this.ends.set(seen.endTick, others.add(seen));
    if (this.ticking !== null) return;
    this.lastTick = this.lastOver();
    this.ticking = inBackground(this.clock).interval(ms(TICK_MS), () => this.tick());
  }

  private lastOver(): number {
    return tickOf(this.clock.now().monoMs - TICK_MS);
  }
}

/**
 * Whether a change makes the entry stale. Replicas may report old changes late, so this compares the version
 * counters.
 */
function makesStale({ version, hasValue }: KeyChange, { version: known, value }: Entry): boolean {
  if (!hasValue && value === undefined) return false;
  if (known === null) return true;
  if (version === known) return !hasValue;
  return Number.parseInt(version, 10) >= Number.parseInt(known, 10);
}
