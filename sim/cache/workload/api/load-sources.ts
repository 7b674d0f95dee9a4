/**
 * Tests loads from data sources that are slow, empty, failing or unresponsive, or that return short-lived
 * values.
 */
import { ms } from "@phyxius/clock";
import {
  AbortedError,
  LoadError,
  type LoadOptions,
  type Namespace,
  NotSupportedError,
} from "../../../../src/index.ts";
import {
  API_NAMESPACE,
  type ApiCall,
  createLatch,
  createPick,
  endOf,
  hasEnded,
  must,
  SPARE_MS,
} from "./api-call.ts";
import { STALE_MS } from "./known-key.ts";
import { load, loadedValue, lookUpOrLoad } from "./load-methods.ts";

const LOAD_MS = 10;
const SHORT_MS = 20;
/** The back-off after a failed load. It is longer than most reads take. */
const PAUSE_MS = 100;

type Call = (part: Namespace, key: string, options: LoadOptions) => Promise<unknown>;

/** Calls whose loaders throw, or whose TTL or batch result is invalid. */
const FAILING: readonly Call[] = [
  (part, key, options) =>
    part.getOrLoad(
      key,
      () => {
        throw new Error(key);
      },
      options,
    ),
  (part, key, options) => part.getOrLoad(key, () => Promise.reject({ status: 404 }), options),
  // Use `whenUnavailable: "fail"`, because otherwise an unavailable cache would let the load succeed without
  // evaluating the invalid TTL.
  (part, key, options) =>
    part.getOrLoad(key, () => key, { ...options, ttlMs: () => -1, whenUnavailable: "fail" }),
  async (part, key, options) => {
    const loaded = (await part.getOrLoadMany([key], () => [key] as never, options)).get(key);
    if (loaded?.status === "failed") throw loaded.error;
    return loaded;
  },
];

/**
 * Without a back-off or a stale value, the call after a failed load must query the source again at once. A
 * successful load must clear the recorded failure.
 */
async function failOnce(apiCall: ApiCall): Promise<void> {
  const { cache, id, number, left } = apiCall;
  const part = cache.namespace(API_NAMESPACE);
  const key = `mended ${id}`;
  const fail = FAILING[createPick(id)(FAILING.length)] as Call;
  const { value, error } = await endOf(fail(part, key, left()));
  must(error !== null, `the loader failed, but the answer is ${JSON.stringify(value)}`);
  if (!(error instanceof LoadError)) throw error;
  const isReported = fail !== FAILING[0] || (error.cause instanceof Error && error.cause.message === key);
  must(isReported, `a loader failed with "${key}", and the caller was told of ${String(error.cause)}`);
  const again = await load(number + 1, part, key, () => id, left());
  must(again === id, `a source gave "${id}" after it had failed once, but the answer is "${again}"`);
  await part.delete(key, left());
  const later = await endOf(load(number, part, key, () => id, { pauseMs: PAUSE_MS, ...left() }));
  must(!(later.error instanceof LoadError), `a source was left alone that had answered since it failed`);
}

/** While a source fails, the cache must serve the stale value and back off from the source. */
async function failWhileStale(apiCall: ApiCall): Promise<void> {
  const { cache, clock, id, number, isRegular, isUndisturbed, left } = apiCall;
  // Skip this check under faults, or if the policy has no consistency guarantees, because the cache may then
  // lose the stale value.
  if (!isUndisturbed || !isRegular) return;
  const part = cache.namespace(API_NAMESPACE);
  const key = `stale ${id}`;
  const failures = (): number => cache.getStats().loading?.loadErrors ?? 0;
  const times = { ttlMs: 1, staleMs: STALE_MS };
  const first = await lookUpOrLoad(number, part, key, () => id, { ...times, ...left() });
  if (first.status !== "loaded" || !first.isStored) return;
  const before = failures();
  let calls = 0;
  const fail = (): never => {
    calls++;
    throw new Error(id);
  };
  for (let look = 0; look < 3; look++) {
    await clock.sleep(ms(LOAD_MS));
    const { status } = await lookUpOrLoad(number, part, key, fail, { ...times, ...left() });
    must(
      status === "stale",
      `a source failed while its last value was stale, and the answer was "${status}"`,
    );
  }
  // Wait briefly, because the last load runs in the background and its failure has not been counted yet.
  if (calls > 1) await clock.sleep(ms(1));
  // A node remembers only a limited number of failures, so other clients' failures may displace this one.
  const isAlone = failures() - before === calls;
  must(
    calls === 1 || !isAlone,
    `a source that fails was asked ${calls} times while its last value was served`,
  );
  if (calls > 1) return;
  await lookUpOrLoad(number, part, key, fail, { ...times, pauseMs: 1, ...left() });
  await clock.sleep(ms(1));
  must(calls > 1, `a source was left alone for more than ${LOAD_MS} ms, and not for 1 ms`);
}

/** Returns a namespace that has been cleared once, if the policy supports clearing. */
async function clearedFor({ cache, id, left }: ApiCall): Promise<Namespace> {
  const part = cache.namespace(`${API_NAMESPACE} cleared for ${id}`);
  const { error } = await endOf(part.clear(left()));
  if (error !== null && !(error instanceof NotSupportedError)) throw error;
  return part;
}

/** While a stale value is served, only one load at a time may refresh it, however often it is requested. */
async function refresh({ cache, clock, id, number, left }: ApiCall): Promise<void> {
  const part = cache.namespace(API_NAMESPACE);
  let running = 0;
  let isAlone = true;
  const loader = async (): Promise<string> => {
    isAlone &&= running++ === 0;
    await clock.sleep(ms(LOAD_MS));
    running--;
    return id;
  };
  const times = { ttlMs: 1, staleMs: 10 * SHORT_MS };
  for (let call = 0; call < 3; call++) {
    const loaded = await lookUpOrLoad(number, part, `refreshed ${id}`, loader, { ...times, ...left() });
    // The lookup timed out, so the cache did not see the stale value.
    if (call > 0 && loaded.status === "loaded") return;
    const value = loadedValue(loaded);
    must(value === id, `"${value}" was loaded instead of "${id}"`);
    must(isAlone, "two loads of one key ran on a node at the same time");
    await clock.sleep(ms(1));
  }
}

export const SOURCES: readonly ((apiCall: ApiCall) => Promise<void>)[] = [
  /** An aborted caller must stop waiting, although the load continues for other callers. */
  async function slow({ cache, clock, key, id, number, left }) {
    const giveUp = new AbortController();
    const loader = async (): Promise<string> => {
      await clock.sleep(ms(LOAD_MS));
      return id;
    };
    const call = endOf(
      load(number, cache.namespace(API_NAMESPACE), `slow ${key}`, loader, {
        signal: giveUp.signal,
        ttlMs: SHORT_MS,
        ...left(),
      }),
    );
    await clock.sleep(ms(LOAD_MS / 2));
    giveUp.abort();
    must(await hasEnded(clock, call), "a call went on waiting after it had been aborted");
    const { error } = await call;
    if (error !== null && !(error instanceof AbortedError)) throw error;
  },

  async function empty({ cache, key, number, left }) {
    const part = cache.namespace(API_NAMESPACE);
    const nothing = `nothing ${key}`;
    const options = { negativeTtlMs: SHORT_MS, ...left() };
    const { status } = await lookUpOrLoad(number, part, nothing, () => undefined, options);
    must(status === "negative", `there was no value to load, but the answer is "${status}"`);
    const value = await part.getOrLoad(nothing, () => undefined, { ...options, ...left() });
    must(value === undefined, `there was no value to load, but the answer is "${value}"`);
  },

  /**
   * After a failed load, the cache must stop querying the source for a while, and then retry. It may retry
   * early if other failures have pushed this one out of its limited list of failures.
   */
  async function failing(apiCall) {
    const { cache, clock, id, number, left } = apiCall;
    await failOnce(apiCall);
    await failWhileStale(apiCall);
    const part = number % 2 === 0 ? cache.namespace(API_NAMESPACE) : await clearedFor(apiCall);
    const key = `failing ${id}`;
    const failures = (): number => cache.getStats().loading?.loadErrors ?? 0;
    let failedMs = 0;
    const fail = (): never => {
      failedMs = clock.now().monoMs;
      throw new Error(id);
    };
    const { value, error } = await endOf(load(number, part, key, fail, { pauseMs: PAUSE_MS, ...left() }));
    must(error !== null, `the loader failed, but the answer is ${JSON.stringify(value)}`);
    if (!(error instanceof LoadError)) throw error;
    const before = failures();
    let isAsked = false;
    const mended = (): string => {
      isAsked = true;
      return id;
    };
    await endOf(load(number + 1, part, key, mended, { pauseMs: PAUSE_MS, ...left() }));
    const isEarly = clock.now().monoMs - failedMs < PAUSE_MS && failures() === before;
    must(!isAsked || !isEarly, `a loader was called again within ${PAUSE_MS} ms after it had failed`);
    if (left().deadlineMs <= PAUSE_MS) return;
    // Sleep an extra millisecond, because rounding can make the measured time slightly too short.
    await clock.sleep(ms(PAUSE_MS + 1));
    const again = await load(number + 2, part, key, mended, { pauseMs: PAUSE_MS, ...left() });
    must(again === id, `a loader gave "${id}" after it had failed once, but the answer is "${again}"`);
  },

  async function passing(apiCall) {
    await refresh(apiCall);
    const { cache, key, id, number, left } = apiCall;
    const ending = ` of ${key}`;
    const value = await load(number, cache.namespace(API_NAMESPACE), `passing ${key}`, () => id + ending, {
      whenUnavailable: "fail",
      ttlMs: SHORT_MS,
      staleMs: 10 * SHORT_MS,
      ...left(),
    });
    must(value?.endsWith(ending) === true, `"${value}" was never loaded for the key "${key}"`);
  },

  /** When a refresh returns nothing to store, the stale value must be removed at once. */
  async function emptied({ cache, clock, id, number, isUndisturbed, left }) {
    if (!isUndisturbed) return;
    const part = cache.namespace(API_NAMESPACE);
    const key = `emptied ${id}`;
    const staleMs = STALE_MS;
    await load(number, part, key, () => id, { ttlMs: 1, staleMs, ...left() });
    const loader = () => (number % 2 === 0 ? undefined : "not kept");
    const options = { ttlMs: () => 0, staleMs };
    for (;;) {
      await clock.sleep(ms(LOAD_MS));
      const { status } = await lookUpOrLoad(number, part, key, loader, { ...options, ...left() });
      if (status !== "stale") return;
    }
  },

  /** A loader that never returns must time out, and the next call must use its own loader. */
  async function silent({ cache, clock, id, number, left }) {
    const part = cache.namespace(API_NAMESPACE);
    const key = `silent ${id}`;
    const { opened: hasBegun, open: begin } = createLatch();
    const loader = (): Promise<string> => {
      begin();
      return new Promise(() => {});
    };
    const call = endOf(load(number, part, key, loader, { loadMs: SHORT_MS, ...left() }));
    await Promise.race([hasBegun, call]);
    await clock.sleep(ms(SHORT_MS + SPARE_MS));
    must(await hasEnded(clock, call), `a call waited for a loader for longer than ${SHORT_MS} ms`);
    const again = await part.getOrLoad(key, () => id, left());
    must(again === id, `"${again}" was loaded for "${key}", after a loader had been silent`);
  },
];

/** The time within which the loader must be called. */
const SOON_MS = 20;
const LOOK_MS = 5;

/** Whether this node cannot read any key because it suspects, or must suspect, all other nodes to be down. */
function isCutOff({ cache, mustSuspectAll }: ApiCall): boolean {
  const { nodes, replicationFactor } = cache.getStateSnapshot();
  const others = cache.members().members.filter(({ id }) => id !== cache.self);
  if (replicationFactor <= 1) return false;
  return mustSuspectAll?.() === true || others.every(({ id }) => nodes.get(id)?.isSuspected === true);
}

/**
 * Loads a key on a node that knows that it is isolated. The node must call the loader at once instead of
 * waiting for suspected replicas.
 */
export async function loadWhenCutOff(apiCall: ApiCall): Promise<void> {
  const { cache, clock, id, number, left, internalCheck } = apiCall;
  if (!isCutOff(apiCall)) return;
  let isAsked = false;
  const loader = (): string => {
    isAsked = true;
    return id;
  };
  const part = number % 2 === 0 ? cache.namespace(API_NAMESPACE) : cache;
  // Add tags only to namespaced keys. The run's final reads expect all other keys to be stored in the plain
  // format that clients write.
  const tags = number % 4 === 0 ? { tags: [`alone ${id}`] } : {};
  const loading = endOf(load(number, part, `alone ${id}`, loader, { ...tags, ...left() }));
  for (let waitedMs = 0; waitedMs < SOON_MS; waitedMs += LOOK_MS) {
    await clock.sleep(ms(Math.min(LOOK_MS, left().deadlineMs)));
    if (isAsked || !isCutOff(apiCall)) return;
  }
  internalCheck(
    false,
    `a loader was not called within ${SOON_MS} ms, though all owners were known to be gone`,
  );
  await loading;
}
