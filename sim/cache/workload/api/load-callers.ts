/** Tests callers that share a load or an abort signal, while some of them abort, time out or call again. */
import { getEventListeners } from "node:events";
import { type Clock, ms } from "@phyxius/clock";
import { AbortedError } from "../../../../src/index.ts";
import { API_NAMESPACE, type ApiCall, createLatch, endOf, hasEnded, must, SPARE_MS } from "./api-call.ts";
import { load } from "./load-methods.ts";

/** The maximum duration of a load. */
const LOAD_MS = 200;
const SOON_MS = 30;

interface Source {
  readonly load: () => Promise<string>;
  /** Makes `load` return its value. */
  readonly answer: () => void;
}

/** Creates a data source that returns the value when `answer` is called, or after `LOAD_MS` at the latest. */
function createSource(clock: Clock, value: string): Source {
  const { opened: isNotified, open: answer } = createLatch();
  return {
    async load() {
      await Promise.race([isNotified, clock.sleep(ms(LOAD_MS))]);
      return value;
    },
    answer,
  };
}

export const CALLERS: readonly ((apiCall: ApiCall) => Promise<void>)[] = [
  /**
   * Aborts a signal after some of its calls have finished. Its remaining calls must end at once, without
   * affecting other callers.
   */
  async function underOneSignal({ cache, clock, id, left }) {
    const part = cache.namespace(API_NAMESPACE);
    const request = new AbortController();
    const { signal } = request;
    const source = createSource(clock, id);
    const slow = `slow ${id}`;
    const loadMany = async (keys: readonly string[]) => {
      const value = await source.load();
      return new Map(keys.map((key) => [key, value]));
    };
    const options = { signal, ...left() };
    const quick = endOf(part.getOrLoad(`quick ${id}`, () => id, options));
    const waiting = [
      endOf(part.getOrLoad(slow, source.load, options)),
      endOf(part.lookupOrLoad(slow, source.load, options)),
      endOf(part.getOrLoadMany([`one ${id}`, `two ${id}`], loadMany, options)),
    ];
    // Also test a second signal, which has only one pending call when it is aborted.
    const small = new AbortController();
    const smallOptions = { signal: small.signal, ...left() };
    const first = endOf(part.getOrLoad(`quick ${id}`, () => id, smallOptions));
    const last = endOf(part.getOrLoad(slow, source.load, smallOptions));
    const other = endOf(part.getOrLoad(slow, source.load, left()));
    await Promise.race([Promise.all([quick, first]), clock.sleep(ms(SOON_MS))]);
    request.abort();
    small.abort();
    const areOver = await hasEnded(clock, Promise.all([quick, first, last, ...waiting]));
    must(areOver, "of several calls with one signal, some went on waiting after it had been raised");
    let isAsked = false;
    const late = endOf(part.getOrLoad(`late ${id}`, () => void (isAsked = true), options));
    must(
      (await hasEnded(clock, late)) && !isAsked,
      "a call loaded a value though its signal had been raised",
    );
    source.answer();
    const { value, error } = await other;
    must(!(error instanceof AbortedError), "a call was aborted by the signal of another one");
    if (error !== null) throw error;
    must(value === id, `"${value}" was loaded for "${slow}", for which others had given up`);
    const again = await part.getOrLoad(slow, source.load, left());
    must(again === id, `"${again}" was found under "${slow}" by a caller who had given up before`);
  },

  /** A program uses one long-lived abort signal for all its calls. No call may leak a listener on it. */
  async function underALastingSignal({ cache, id, number, left }) {
    const part = cache.namespace(API_NAMESPACE);
    const { signal } = new AbortController();
    const calls = ["one", "one", "other"].map((key, place) => {
      const value = place === 0 ? undefined : id;
      return endOf(load(number + place, part, `${key} under ${id}`, () => value, { signal, ...left() }));
    });
    await Promise.all(calls);
    const { length } = getEventListeners(signal, "abort");
    must(length === 0, `${length} calls still listened to their signal when they had ended`);
  },

  /**
   * A caller with a short deadline must time out on schedule, while other callers of the same load still get
   * the value.
   */
  async function inAHurry({ cache, clock, id, number, left }) {
    // A policy without guarantees does not keep deadlines either.
    if (cache.promises.length === 0 || left().deadlineMs <= SOON_MS + SPARE_MS) return;
    const part = cache.namespace(API_NAMESPACE);
    const key = `awaited ${id}`;
    const source = createSource(clock, id);
    const options = { waitForOthersMs: LOAD_MS };
    const patient = endOf(load(number, part, key, source.load, { ...options, ...left() }));
    const deadlineMs = Math.min(SOON_MS, left().deadlineMs);
    const hurried = endOf(load(number + 1, part, key, source.load, { ...options, deadlineMs }));
    await clock.sleep(ms(SOON_MS + SPARE_MS));
    must(await hasEnded(clock, hurried), `a call with ${SOON_MS} ms waited for longer`);
    source.answer();
    const { value, error } = await patient;
    if (error !== null) throw error;
    must(value === id, `"${value}" was loaded for "${key}", for which another caller had no time`);
  },
];
