import type { Clock, Instant } from "@phyxius/clock";

export interface JournalEntry<T> {
  readonly id: string;
  /** The entry's position among all appends, from 0, including dropped and cleared entries. */
  readonly sequence: number;
  readonly timestamp: Instant;
  readonly data: T;
}

/**
 * What a full journal does on another append.
 *
 * - `none`: the journal is unbounded, and ignores `maxEntries`.
 * - `bounded:drop_oldest`: it drops the oldest entry.
 * - `bounded:error`: it throws a `JournalOverflowError`.
 */
export type OverflowPolicy = "none" | "bounded:drop_oldest" | "bounded:error";

/** The events that a journal passes to its `emit` hook. */
export type JournalEvent =
  | { type: "journal:create"; journalId: string; at: Instant }
  | { type: "journal:append"; id: string; seq: number; size: number; at: Instant }
  | { type: "journal:subscriber:error"; seq: number; id: string; error: unknown; at: Instant }
  | { type: "journal:clear"; previousSize: number; at: Instant }
  /**
   * An append found the journal full. `droppedCount` is present if old entries were dropped, and absent if
   * the append was rejected.
   */
  | {
      type: "journal:overflow";
      policy: OverflowPolicy;
      maxEntries: number;
      droppedCount?: number;
      at: Instant;
    };

/** An event hook. It should not throw, because its error propagates to the code that caused the event. */
export type EmitFn = (event: JournalEvent) => void;

export type IdGenerator = () => string;

/** Converts entry data to and from JSON-compatible values. */
export interface Serializer<T> {
  serialize(data: T): unknown;
  deserialize(data: unknown): T;
}

export interface JournalOptions<T> {
  readonly clock: Clock;
  /**
   * Generates the id of each entry, and the journal's own id for its `journal:create` event. By default,
   * entry ids follow the sequence number: `entry-0`, `entry-1`.
   */
  readonly idGenerator?: IdGenerator | undefined;
  readonly emit?: ((event: JournalEvent) => void) | undefined;
  /** The maximum number of entries. Required by the two bounded overflow policies. */
  readonly maxEntries?: number | undefined;
  /** What to do when the journal is full. Default: `none`. */
  readonly overflow?: OverflowPolicy | undefined;
  readonly serializer?: Serializer<T> | undefined;
}

/** A subscriber may be asynchronous. It is not awaited, but a rejection is reported like a thrown error. */
export type Subscriber<T> = (entry: JournalEntry<T>) => void | Promise<void>;
export type Unsubscribe = () => void;

/** A deep, frozen copy of a journal. */
export interface JournalSnapshot<T> {
  /** The sequence number of the first entry, or of the next entry if the journal is empty. */
  readonly firstSequence: number;
  /** The sequence of the last append ever; -1 before the first. */
  readonly lastSequence: number;
  readonly totalCount: number;
  readonly timestamp: Instant;
  readonly entries: readonly JournalEntry<T>[];
}

export interface SerializedEntry {
  readonly id: string;
  readonly sequence: number;
  readonly timestamp: { readonly wallMs: number; readonly monoMs: number };
  /** Absent after a round trip through JSON text if the data was `undefined`. */
  readonly data?: unknown;
}

export interface SerializedJournal {
  readonly entries: readonly SerializedEntry[];
  readonly nextSequence: number;
  readonly createdAt?: { readonly wallMs: number; readonly monoMs: number };
}
