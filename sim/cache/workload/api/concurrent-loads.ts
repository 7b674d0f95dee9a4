/**
 * Tests loads that depend on each other: several calls or nodes load the same keys, or one key's loader loads
 * another key.
 */
import { ms } from "@phyxius/clock";
import {
  InvalidArgumentError,
  type Loader,
  LoadError,
  type LoadOptions,
  type Namespace,
} from "../../../../src/index.ts";
import { API_NAMESPACE, type ApiCall, createPick, endOf, must } from "./api-call.ts";
import { loadElsewhere, waitingFor, type Wanted } from "./peer-programs.ts";
import { load, loadedValue, lookUpOrLoad } from "./load-methods.ts";

const LOAD_MS = 10;
/** The keys of a chain of loaders that request each other's values. */
const CIRCLE = ["one", "two", "three"];
/** A recursion limit, because the loaders would never finish if the cache failed to detect a cycle. */
const DEPTH_MAX = 20;
/** The duration of a slow load on another node. */
const LONG_MS = 600;
const HELD_UP_MS = 500;

/** A key whose loaded value is not stored, so that the next caller has to load it again. */
const NOT_KEPT = "not kept";
const ELSEWHERE: Readonly<Record<string, Partial<Wanted>>> = {
  two: { value: null },
  [NOT_KEPT]: { ttlMs: 0 },
};

/**
 * Loads a key as part of a batch. A caller that requests any key of the batch waits for the shared loader.
 */
async function loadAmongOthers(
  part: Namespace,
  key: string,
  loader: Loader<string>,
  options: LoadOptions<string>,
): Promise<string | undefined> {
  const keys = [`beside ${key}`, key, `beyond ${key}`];
  const loadAll = async () => {
    const value = await loader(key);
    return new Map(value === undefined ? [] : keys.map((each) => [each, value]));
  };
  const loaded = (await part.getOrLoadMany(keys, loadAll, options)).get(key);
  if (loaded?.status === "failed") throw loaded.error;
  return loaded === undefined || loaded.status === "negative" ? undefined : loaded.value;
}

export const LOADS_TOGETHER: readonly ((apiCall: ApiCall) => Promise<void>)[] = [
  /** Two calls load the same keys in opposite orders. They must not deadlock. */
  async function crossed({ cache, id, left }) {
    const part = cache.namespace(API_NAMESPACE);
    const keys = ["one", "other"].map((name) => `${name} wanted by ${id}`);
    const loader = async (missing: readonly string[]) => new Map(missing.map((key) => [key, id]));
    const options = { concurrency: 1, ...left() };
    const calls = [keys, keys.toReversed()].map((order) => part.getOrLoadMany(order, loader, options));
    for (const loaded of await Promise.all(calls)) {
      for (const [key, result] of loaded) {
        if (result.status === "failed") throw result.error;
        const value = loadedValue(result);
        must(value === id, `"${value}" was loaded for "${key}" by one of two calls`);
      }
    }
  },

  /** A loader may load other keys, whose loaders may in turn load more keys. */
  async function nested({ cache, id, number, left }) {
    const part = cache.namespace(API_NAMESPACE);
    const loadFrom = async (place: number): Promise<string> => {
      const name = CIRCLE[place];
      if (name === undefined) return id;
      const value = await load(
        number + place,
        part,
        `${name} within ${id}`,
        () => loadFrom(place + 1),
        left(),
      );
      return `${name} ${value}`;
    };
    const value = await loadFrom(0);
    const expected = [...CIRCLE, id].join(" ");
    must(value === expected, `loaders that ask for each other gave "${value}", and not "${expected}"`);
  },

  /** A cycle of loaders would deadlock, so the cache must reject it. */
  async function inACircle({ cache, id, number, isUndisturbed, left }) {
    const part = cache.namespace(API_NAMESPACE);
    const length = 1 + (number % CIRCLE.length);
    const areMany = createPick(id)(2) === 0;
    let refusal: unknown = null;
    const loadFrom = async (place: number): Promise<string | undefined> => {
      if (place > DEPTH_MAX) return "no refusal";
      const key = `${CIRCLE[place % length]} around ${id}`;
      const loader = () => loadFrom(place + 1);
      try {
        // The cycle may close on any key of a batch that shares one loader.
        if (areMany && place < length) return await loadAmongOthers(part, key, loader, left());
        return await load(number + place, part, key, loader, left());
      } catch (error) {
        refusal ??= error;
        throw error;
      }
    };
    const { value, error } = await endOf(loadFrom(0));
    must(error !== null, `${length} loaders that asked for each other gave "${value}"`);
    const isRefused = refusal instanceof InvalidArgumentError && refusal.code === "invalid-loader";
    must(
      isRefused || !isUndisturbed,
      `${length} loaders asked for each other, and that ended with ${String(refusal)}`,
    );
  },

  /**
   * Two nodes request the same key at the same time. One loads it while the other waits. The value may be
   * loaded twice if it could not be stored, which is rare, and must be loaded twice if its TTL is 0.
   */
  async function onTwoNodes(apiCall) {
    const { cache, clock, id, number, isUndisturbed, left } = apiCall;
    const namespace = `${API_NAMESPACE} loaded once for ${id}`;
    const loader = () => clock.sleep(ms(LOAD_MS)).then(() => "here");
    const options = { ...waitingFor(left), negativeTtlMs: LONG_MS };
    let loadedTwice = 0;
    // Test the key whose value is not cached only with several nodes, because on a single node both callers
    // share one load.
    const keys = cache.members().members.length === 1 ? CIRCLE : [...CIRCLE, NOT_KEPT];
    for (const key of keys) {
      const [own, other] = await Promise.all([
        lookUpOrLoad(number, cache.namespace(namespace), key, loader, { ...options, ...left() }),
        loadElsewhere(apiCall, { namespace, key, value: "there", ...ELSEWHERE[key] }),
      ]);
      const value = own.status === "negative" ? null : own.value;
      if (key === NOT_KEPT)
        must(value === "here", `"${value}" was loaded on another node, for that one only`);
      else if (value !== other) loadedTwice++;
    }
    const isRight = !isUndisturbed || loadedTwice < CIRCLE.length;
    must(isRight, `two nodes that wait for each other both loaded each of ${loadedTwice} keys`);
  },

  /** While another node slowly loads one key of a batch, the other keys must not wait for it. */
  async function behindAnother(apiCall) {
    const { id, isUndisturbed, left } = apiCall;
    if (!isUndisturbed || left().deadlineMs < 3 * LONG_MS) return;
    const namespace = `${API_NAMESPACE} loaded slowly for ${id}`;
    if ((await timeQuickLoad(apiCall, namespace, LOAD_MS)) < HELD_UP_MS || left().deadlineMs < 2 * LONG_MS)
      return;
    // Measure again, because one slow message may have caused the delay. If the load is really blocked by the
    // other key, it is slow both times.
    const tookMs = await timeQuickLoad(apiCall, `${namespace}, again`, LONG_MS - HELD_UP_MS);
    apiCall.internalCheck(
      tookMs < HELD_UP_MS,
      `a key was loaded after ${tookMs} ms, while another node loaded another one`,
    );
  },
];

/**
 * Measures the time until one key's loader is called, while another node slowly loads the previous key of the
 * batch.
 */
async function timeQuickLoad(apiCall: ApiCall, namespace: string, headStartMs: number): Promise<number> {
  const { cache, clock, left } = apiCall;
  const elsewhere = endOf(
    loadElsewhere(apiCall, { namespace, key: "slow", value: "there", loadMs: LONG_MS }),
  );
  await clock.sleep(ms(headStartMs));
  const sinceMs = clock.now().monoMs;
  let tookMs = Infinity;
  const loader = async (keys: readonly string[]) => {
    if (keys.includes("quick")) tookMs = clock.now().monoMs - sinceMs;
    return new Map(keys.map((key) => [key, "here"]));
  };
  const options = { concurrency: 1, ...waitingFor(left), ...left() };
  const loaded = await cache.namespace(namespace).getOrLoadMany(["slow", "quick"], loader, options);
  const { error } = await elsewhere;
  if (error !== null) throw error;
  must(
    loaded.get("quick")?.status === "loaded",
    "a key was not loaded, while another node loaded another one",
  );
  return tookMs;
}

const BATCH_KEYS = Array.from({ length: 40 }, (_, number) => `key ${number}`);
/** The timeout of the batch loader. */
const BATCH_LIMIT_MS = 100;
const BATCH_LOAD_MS = 30;

/**
 * Loads many keys in one call, where the lookups take longer than the loader's timeout. The loader itself is
 * fast enough, so no load may fail, and no key may be loaded twice.
 */
export async function manyKeys(apiCall: ApiCall): Promise<void> {
  const { cache, clock, id, number, isUndisturbed, mustHaveStarted = false, left } = apiCall;
  const part = cache.namespace(`${API_NAMESPACE} loaded by ${id}`);
  const asked: string[] = [];
  /** The keys that were loaded well within the timeout. On a paused machine, the loader takes longer. */
  const quick = new Set<string>();
  const load = async (keys: readonly string[]) => {
    asked.push(...keys);
    const { monoMs } = clock.now();
    await clock.sleep(ms(BATCH_LOAD_MS));
    if (2 * (clock.now().monoMs - monoMs) <= BATCH_LIMIT_MS) for (const key of keys) quick.add(key);
    return new Map(keys.map((key) => [key, `${id} ${key}`]));
  };
  // While its node is catching up, a load returns without storing its value. That is allowed only at the
  // start of a run.
  const mustStore = mustHaveStarted || (isUndisturbed && cache.getStateSnapshot().catchUp.isDone);
  const options = { loadMs: BATCH_LIMIT_MS, concurrency: 1 + (number % 2), ...left() };
  const loaded = await part.getOrLoadMany<string>(BATCH_KEYS, load, options);
  must(loaded.size === BATCH_KEYS.length, `${loaded.size} of ${BATCH_KEYS.length} keys had a result`);
  must(new Set(asked).size === asked.length, `a loader was asked twice for the same key in one call`);
  for (const [key, result] of loaded) {
    if (result.status === "failed") {
      const isLate = result.error instanceof LoadError && quick.has(key);
      must(
        !isLate,
        `"${key}" was loaded within ${BATCH_LIMIT_MS} ms, and failed with "${result.error.message}"`,
      );
    } else if (result.status !== "negative") {
      must(result.value === `${id} ${key}`, `"${result.value}" was loaded for "${key}"`);
    }
  }
  const stored = [...loaded.values()].filter((result) => result.status === "loaded" && result.isStored);
  must(stored.length > 0 || !mustStore, `none of ${BATCH_KEYS.length} keys was stored that were loaded`);
}
