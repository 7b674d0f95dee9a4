/**
 * What a cluster must hold if nobody changes a key while somebody else does: a map of values with their ends. An end is a range,
 * because a write takes time, and relative times to live lose some with each message.
 */

export interface Entry {
  /** Undefined if a loader has found that there is none. */
  readonly value: string | undefined;
  readonly tags: readonly string[];
  /** For how long after its end loads still return it. */
  readonly staleMs: number;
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

type More = Partial<Pick<Entry, "tags" | "staleMs">>;

export interface Model {
  entryOf(key: string): Entry | undefined;
  /** What an operation in that time may find. */
  presenceOf(key: string, span: Span): Presence;
  /** The same for a load, which also finds stale values, and that there is no value. */
  keptOf(key: string, span: Span): Presence;
  write(key: string, value: string | undefined, ttlMs: number, span: Span, more?: More): void;
  /** An update has replaced the value, and kept everything else. */
  replace(key: string, value: string): void;
  /** A touch has found the value. */
  extend(key: string, ttlMs: number, span: Span): void;
  delete(isMeant: (key: string, entry: Entry) => boolean): void;
  /** Wall clocks were set back. A record that moves to another node may then live so much longer. */
  delay(byMs: number): void;
}

/** @param earlyMs by how much a value with this time to live may end early */
export function createModel(earlyMs: (ttlMs: number) => number): Model {
  const entries = new Map<string, Entry>();
  /** @param ttlMs with the time in which the value is stale */
  const endsOf = (ttlMs: number, staleMs: number, { fromMs, untilMs }: Span) => ({
    sureUntilMs: ttlMs === Infinity ? Infinity : fromMs + ttlMs - staleMs - earlyMs(ttlMs),
    goneFromMs: untilMs + ttlMs - staleMs + ROUNDED_MS,
  });
  return {
    entryOf: (key) => entries.get(key),
    presenceOf(key, span) {
      const entry = entries.get(key);
      return entry?.value === undefined ? "absent" : presenceIn(entry, span, 0);
    },
    keptOf(key, span) {
      const entry = entries.get(key);
      return entry === undefined ? "absent" : presenceIn(entry, span, entry.staleMs);
    },
    write(key, value, ttlMs, span, { tags = [], staleMs = 0 } = {}) {
      entries.set(key, { value, tags, staleMs, ...endsOf(ttlMs + staleMs, staleMs, span) });
    },
    replace(key, value) {
      entries.set(key, { ...(entries.get(key) as Entry), value });
    },
    extend(key, ttlMs, span) {
      const entry = entries.get(key) as Entry;
      const { sureUntilMs, goneFromMs } = endsOf(ttlMs, entry.staleMs, span);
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

function presenceIn(entry: Entry, { fromMs, untilMs }: Span, laterMs: number): Presence {
  if (fromMs >= entry.goneFromMs + laterMs) return "absent";
  return untilMs < entry.sureUntilMs + laterMs - ROUNDED_MS ? "present" : "either";
}

/** Clocks tell whole milliseconds. */
const ROUNDED_MS = 1;
