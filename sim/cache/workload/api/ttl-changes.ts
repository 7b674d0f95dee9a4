/** Changes for how long a value lives, in every way there is, and looks whether it does. Nobody else knows these keys. */
import { type Clock, ms } from "@phyxius/clock";
import { type Cache, DEFAULT_TTL_MS, type Entry, type Namespace } from "../../../../src/index.ts";
import { choiceOf, type ApiCall, API_NAMESPACE, must } from "./api-call.ts";
import { changeElsewhere } from "./peer-programs.ts";
import { load, lookUpOrLoad } from "./load-methods.ts";

interface TtlCase {
  readonly cache: Cache;
  readonly clock: Clock;
  readonly part: Namespace;
  readonly key: string;
  readonly options: () => { readonly deadlineMs: number };
  /** Says by which method it is loaded. */
  readonly way: number;
}

/** More than any run takes. */
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const TURNS = 6;
/** Longer than most machines take to make a near copy. */
const SHORT_MS = 50;
/** A part of that, in which a source gives the value: its time runs from the question on. */
const LOAD_MS = 30;
/** The clocks of machines may run slow, by a fifth at most. */
const SLOW = 1.25;

/** A value that may be served for an hour, and for another one while it is loaded again. Returns whether it is stored. */
async function isLoaded({ part, key, options, way }: TtlCase): Promise<boolean> {
  const times = { ttlMs: HOUR_MS, staleMs: HOUR_MS };
  const loaded = await lookUpOrLoad(way, part, key, () => 1, { ...times, ...options() });
  return loaded.status === "loaded" && loaded.isStored;
}

/** Each returns for how long the value lives from then on, or null if that is unknown. */
const CHANGES: readonly ((ttlCase: TtlCase) => Promise<number | null>)[] = [
  /** A stale value is only given to those who load it again, also where a near copy was made of it. */
  async function stale({ clock, part, key, options, way }) {
    const loader = () => clock.sleep(ms(LOAD_MS)).then(() => 1);
    await load(way, part, key, loader, { ttlMs: SHORT_MS, staleMs: HOUR_MS, ...options() });
    await part.lookup(key, options());
    return SHORT_MS - LOAD_MS;
  },

  /** The time for which the loaded value might be stale is over with it. */
  async function counted(ttlCase) {
    if (!(await isLoaded(ttlCase))) return null;
    await ttlCase.part.increment(ttlCase.key, 1, HOUR_MS, ttlCase.options());
    return HOUR_MS;
  },

  async function countedAsItWas(ttlCase) {
    if (!(await isLoaded(ttlCase))) return null;
    await ttlCase.part.increment(ttlCase.key, 1, undefined, ttlCase.options());
    return HOUR_MS;
  },

  /** Nobody gives it a new time, however many nodes count. */
  async function countedInTurn({ cache, part, key, options }) {
    await part.increment(key, 1, HOUR_MS, options());
    const change = { by: "increment", namespace: API_NAMESPACE, key, tag: "", value: "" } as const;
    for (let turn = 0; turn < TURNS; turn++) {
      await changeElsewhere({ cache, left: options }, turn, change);
    }
    const sum = await part.increment(key, 1, undefined, options());
    must(sum === TURNS + 2, `several nodes counted to ${TURNS + 2} in turn, and found ${sum}`);
    return HOUR_MS;
  },

  async function shortened({ part, key, options }) {
    await part.set(key, 1, DAY_MS, options());
    await part.update<number>(key, (value = 0) => value + 1, SHORT_MS, options());
    return SHORT_MS;
  },

  async function counting(ttlCase) {
    if (!(await isLoaded(ttlCase))) return null;
    await ttlCase.part.increment(ttlCase.key, 1, SHORT_MS, ttlCase.options());
    return SHORT_MS;
  },

  /** As programs extend a session. */
  async function extended({ part, key, options }) {
    await part.set(key, 1, HOUR_MS, options());
    await part.update<number>(key, (value) => value, DAY_MS, options());
    return DAY_MS;
  },

  async function lengthened({ part, key, options }) {
    await part.set(key, 1, HOUR_MS, options());
    const change = () => ({ result: null, next: { value: 2, ttlMs: DAY_MS } });
    await part.updateEntry(key, change, options());
    return DAY_MS;
  },

  /** The last touch counts, also of a value that was loaded. */
  async function touchedTwice(ttlCase) {
    if (!(await isLoaded(ttlCase))) return null;
    const { part, key, options } = ttlCase;
    for (const ttlMs of [DAY_MS, 3 * DAY_MS]) await part.touch(key, ttlMs, options());
    return 3 * DAY_MS;
  },

  async function decidedByValue({ part, key, options, way }) {
    const lifetimeMs = way % 2 === 0 ? DAY_MS : Number.POSITIVE_INFINITY;
    const ttlMs = (value: string): number => Number(value);
    const tags = [`life of ${key}`];
    const loaded = await lookUpOrLoad(way, part, key, () => String(lifetimeMs), {
      ttlMs,
      tags,
      ...options(),
    });
    return loaded.status === "loaded" && loaded.isStored ? lifetimeMs : null;
  },

  /** Given to its caller, and not stored. */
  async function notAtAll({ part, key, options, way }) {
    await load(way, part, key, () => 1, { ttlMs: 0, ...options() });
    return 0;
  },

  /** That there is no value is remembered for a while only. */
  async function negative({ part, key, options, way }) {
    await load(way, part, key, () => undefined, { negativeTtlMs: SHORT_MS, ...options() });
    await part.lookup(key, options());
    return SHORT_MS;
  },

  async function usual({ part, key, options }) {
    await part.set(key, 1, undefined, options());
    return DEFAULT_TTL_MS;
  },

  /** A touch never shortens a time to live. */
  async function endless({ part, key, options }) {
    await part.set(key, 1, Number.POSITIVE_INFINITY, options());
    await part.touch(key, HOUR_MS, options());
    return Number.POSITIVE_INFINITY;
  },

  async function together({ part, key, options }) {
    const written = await part.setMany([[key, 1]], DAY_MS, { concurrency: 1, ...options() });
    return written.get(key)?.status === "stored" ? DAY_MS : null;
  },

  /** A change is given how much time is left, without that in which the value is stale. */
  async function remainingOf(ttlCase) {
    if (!(await isLoaded(ttlCase))) return null;
    const { part, key, options } = ttlCase;
    const change = (entry?: Entry) => ({ result: null, next: { value: 2, ttlMs: entry?.remainingMs } });
    await part.updateEntry(key, change, options());
    return HOUR_MS;
  },
];

export async function lives({ cache, clock, id, number, left }: ApiCall): Promise<void> {
  const key = `life ${id}`;
  const ttlCase: TtlCase = {
    cache,
    clock,
    part: cache.namespace(API_NAMESPACE),
    key,
    options: left,
    way: number,
  };
  const ttlMs = await choiceOf(CHANGES, { id })(ttlCase);
  if (ttlMs === null) return;
  if (ttlMs <= SHORT_MS) {
    const waitMs = Math.ceil(ttlMs * SLOW);
    // The client does not wait for longer.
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

/** Whether a value that was given so much time just now can end in that time. */
export function isUpTo(ttlMs: number, remainingMs: number): boolean {
  return remainingMs === ttlMs || (remainingMs > ttlMs / 2 && remainingMs < ttlMs);
}
