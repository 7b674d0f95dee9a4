/**
 * The context of a test that changes the TTL of a private key in some way and then checks when the key
 * expires.
 */
import { ms } from "@phyxius/clock";
import { DEFAULT_TTL_MS, type Entry, type Namespace } from "../../../../src/index.ts";
import { API_NAMESPACE, type ApiCall, choiceOf, must } from "./api-call.ts";
import { changeElsewhere } from "./peer-programs.ts";
import { load, lookUpOrLoad } from "./load-methods.ts";
import { SLOW } from "./known-key.ts";

interface TtlCase extends Pick<ApiCall, "cache" | "clock" | "number" | "left"> {
  readonly part: Namespace;
  readonly key: string;
}

/** A TTL that outlasts any run. */
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const TURNS = 6;
/** A short TTL that still leaves most machines time to make a near copy. */
const SHORT_MS = 50;
/**
 * The duration of a load. It uses up part of `SHORT_MS`, because the TTL starts when the source is queried.
 */
const LOAD_MS = 30;

/** Loads a value with a TTL of one hour and a stale period of another hour. Returns whether it was stored. */
async function isLoaded({ part, key, left, number }: TtlCase): Promise<boolean> {
  const times = { ttlMs: HOUR_MS, staleMs: HOUR_MS };
  const loaded = await lookUpOrLoad(number, part, key, () => 1, { ...times, ...left() });
  return loaded.status === "loaded" && loaded.isStored;
}

/** The ways to set or change a TTL. Each returns the value's remaining TTL, or null if it is unknown. */
const CHANGES: readonly ((ttlCase: TtlCase) => Promise<number | null>)[] = [
  /** Only loading calls may return a stale value, even if a near copy of it exists. */
  async function stale({ clock, part, key, left, number }) {
    const loader = () => clock.sleep(ms(LOAD_MS)).then(() => 1);
    await load(number, part, key, loader, { ttlMs: SHORT_MS, staleMs: HOUR_MS, ...left() });
    await part.lookup(key, left());
    return SHORT_MS - LOAD_MS;
  },

  /** An increment with a new TTL removes the loaded value's stale period. */
  async function counted(ttlCase) {
    if (!(await isLoaded(ttlCase))) return null;
    await ttlCase.part.increment(ttlCase.key, 1, HOUR_MS, ttlCase.left());
    return HOUR_MS;
  },

  async function countedAsItWas(ttlCase) {
    if (!(await isLoaded(ttlCase))) return null;
    await ttlCase.part.increment(ttlCase.key, 1, undefined, ttlCase.left());
    return HOUR_MS;
  },

  /** Increments without a TTL keep the original TTL, on whichever node they run. */
  async function countedInTurn({ cache, part, key, left }) {
    await part.increment(key, 1, HOUR_MS, left());
    const change = { by: "increment", namespace: API_NAMESPACE, key, tag: "", value: "" } as const;
    for (let turn = 0; turn < TURNS; turn++) {
      await changeElsewhere({ cache, left }, turn, change);
    }
    const sum = await part.increment(key, 1, undefined, left());
    must(sum === TURNS + 2, `several nodes counted to ${TURNS + 2} in turn, and found ${sum}`);
    return HOUR_MS;
  },

  async function shortened({ part, key, left }) {
    await part.set(key, 1, DAY_MS, left());
    await part.update<number>(key, (value = 0) => value + 1, SHORT_MS, left());
    return SHORT_MS;
  },

  async function counting(ttlCase) {
    if (!(await isLoaded(ttlCase))) return null;
    await ttlCase.part.increment(ttlCase.key, 1, SHORT_MS, ttlCase.left());
    return SHORT_MS;
  },

  /** Extends the TTL without changing the value, as programs do for sessions. */
  async function extended({ part, key, left }) {
    await part.set(key, 1, HOUR_MS, left());
    await part.update<number>(key, (value) => value, DAY_MS, left());
    return DAY_MS;
  },

  async function lengthened({ part, key, left }) {
    await part.set(key, 1, HOUR_MS, left());
    const change = () => ({ result: null, next: { value: 2, ttlMs: DAY_MS } });
    await part.updateEntry(key, change, left());
    return DAY_MS;
  },

  /** The last touch decides the TTL, even for a loaded value. */
  async function touchedTwice(ttlCase) {
    if (!(await isLoaded(ttlCase))) return null;
    const { part, key, left } = ttlCase;
    for (const ttlMs of [DAY_MS, 3 * DAY_MS]) await part.touch(key, ttlMs, left());
    return 3 * DAY_MS;
  },

  async function decidedByValue({ part, key, left, number }) {
    const lifetimeMs = number % 2 === 0 ? DAY_MS : Number.POSITIVE_INFINITY;
    const ttlMs = (value: string): number => Number(value);
    const tags = [`life of ${key}`];
    const loaded = await lookUpOrLoad(number, part, key, () => String(lifetimeMs), {
      ttlMs,
      tags,
      ...left(),
    });
    return loaded.status === "loaded" && loaded.isStored ? lifetimeMs : null;
  },

  /** With a TTL of 0, the loaded value is returned but not stored. */
  async function notAtAll({ part, key, left, number }) {
    await load(number, part, key, () => 1, { ttlMs: 0, ...left() });
    return 0;
  },

  /** A negative result is cached only for `negativeTtlMs`. */
  async function negative({ part, key, left, number }) {
    await load(number, part, key, () => undefined, { negativeTtlMs: SHORT_MS, ...left() });
    await part.lookup(key, left());
    return SHORT_MS;
  },

  async function usual({ part, key, left }) {
    await part.set(key, 1, undefined, left());
    return DEFAULT_TTL_MS;
  },

  /** A touch never shortens a TTL. */
  async function endless({ part, key, left }) {
    await part.set(key, 1, Number.POSITIVE_INFINITY, left());
    await part.touch(key, HOUR_MS, left());
    return Number.POSITIVE_INFINITY;
  },

  async function together({ part, key, left }) {
    const written = await part.setMany([[key, 1]], DAY_MS, { concurrency: 1, ...left() });
    return written.get(key)?.status === "stored" ? DAY_MS : null;
  },

  /** The update function receives the remaining TTL, excluding the stale period. */
  async function remainingOf(ttlCase) {
    if (!(await isLoaded(ttlCase))) return null;
    const { part, key, left } = ttlCase;
    const change = (entry?: Entry) => ({ result: null, next: { value: 2, ttlMs: entry?.remainingMs } });
    await part.updateEntry(key, change, left());
    return HOUR_MS;
  },
];

export async function lives({ cache, clock, id, number, left }: ApiCall): Promise<void> {
  const key = `life ${id}`;
  const ttlCase: TtlCase = { cache, clock, number, left, key, part: cache.namespace(API_NAMESPACE) };
  const ttlMs = await choiceOf(CHANGES, { id })(ttlCase);
  if (ttlMs === null) return;
  if (ttlMs <= SHORT_MS) {
    const waitMs = Math.ceil(ttlMs * SLOW);
    // Skip the check if the client's deadline comes before the expiry.
    if (left().deadlineMs <= waitMs) return;
    await clock.sleep(ms(waitMs));
    const { status } = await ttlCase.part.lookup(key, left());
    const isOver = status === "miss" || status === "unavailable";
    must(isOver, `"${key}" was to live ${ttlMs} ms, and was found after that, as a ${status}`);
    return;
  }
  const leftMs = (await ttlCase.part.remainingMs(key, left())) ?? 0;
  must(isUpTo(ttlMs, leftMs), `"${key}" was to live ${ttlMs} ms, and ends in ${leftMs} ms`);
}

/** Whether `remainingMs` is plausible for a value that was just written with this TTL. */
export function isUpTo(ttlMs: number, remainingMs: number): boolean {
  return remainingMs === ttlMs || (remainingMs > ttlMs / 2 && remainingMs < ttlMs);
}
