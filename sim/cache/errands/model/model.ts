/**
 * What a cluster must hold if nobody changes a key while somebody else does: a map of values with their ends. An end is a range,
 * because a write takes time, and relative times to live lose some with each message.
 */

export interface Entry {
  readonly value: string;
  readonly tags: readonly string[];
  /** Until then every read finds it. */
  readonly sureUntilMs: number;
  /** From then on none does. */
  readonly goneFromMs: number;
}

/** From the call of an operation to its end, in time that has really passed. */
export interface Span {
  readonly fromMs: number;
  readonly untilMs: number;
}

export type Presence = "present" | "absent" | "either";

export interface Model {
  entryOf(key: string): Entry | undefined;
  /** What an operation in that time may find. */
  presenceOf(key: string, span: Span): Presence;
  write(key: string, value: string, ttlMs: number, span: Span, tags?: readonly string[]): void;
  /** A touch has found the value. */
  extend(key: string, ttlMs: number, span: Span): void;
  delete(isMeant: (key: string, entry: Entry) => boolean): void;
  /** Wall clocks were set back. A record that moves to another node may then live so much longer. */
  delay(byMs: number): void;
}

/** @param earlyMs by how much a value with this time to live may end early */
export function createModel(earlyMs: (ttlMs: number) => number): Model {
  const entries = new Map<string, Entry>();
  const endsOf = (ttlMs: number, { fromMs, untilMs }: Span) => ({
    sureUntilMs: ttlMs === Infinity ? Infinity : fromMs + ttlMs - earlyMs(ttlMs),
    goneFromMs: untilMs + ttlMs + ROUNDED_MS,
  });
  return {
    entryOf: (key) => entries.get(key),
    presenceOf(key, { fromMs, untilMs }) {
      const entry = entries.get(key);
      if (entry === undefined || fromMs >= entry.goneFromMs) return "absent";
      return untilMs < entry.sureUntilMs - ROUNDED_MS ? "present" : "either";
    },
    write(key, value, ttlMs, span, tags = []) {
      entries.set(key, { value, tags, ...endsOf(ttlMs, span) });
    },
    extend(key, ttlMs, span) {
      const entry = entries.get(key) as Entry;
      const { sureUntilMs, goneFromMs } = endsOf(ttlMs, span);
      entries.set(key, {
        ...entry,
        sureUntilMs: Math.max(sureUntilMs, entry.sureUntilMs),
        goneFromMs: Math.max(goneFromMs, entry.goneFromMs),
      });
    },
    delete(isMeant) {
      for (const [key, entry] of entries) if (isMeant(key, entry)) entries.delete(key);
    },
    delay(byMs) {
      for (const [key, entry] of entries) entries.set(key, { ...entry, goneFromMs: entry.goneFromMs + byMs });
    },
  };
}

/** Clocks tell whole milliseconds. */
const ROUNDED_MS = 1;
