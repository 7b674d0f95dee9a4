/**
 * Many keys from the cache, and what is missing from one call of a loader. Each missing key is a load as any other: it is
 * shared with whoever asks for the key meanwhile, and never replaces what was written since.
 */
import { inBackground, type TimerHandle } from "@phyxius/clock";
import { requireLoader } from "../base/arguments.ts";
import { type CacheError, LoadError } from "../base/errors.ts";
import { describe, requireOptions } from "../base/names.ts";
import { CallTime, type CallTimeParts } from "./call-time.ts";
import { LOAD_MS, type LoadOne } from "./load-one.ts";
import { LOAD_OPTIONS, type LoadOptions } from "./load-options.ts";
import type { Loading } from "./loading.ts";
import { distinctKeys, eachOf, requireCacheError } from "./many.ts";
import type { Loaded } from "../base/results.ts";
import { after } from "../base/timers.ts";

/** Gives what there is of the keys; those that it leaves out have no value. */
export type ManyLoader<T> = (
  keys: readonly string[],
) => Promise<ReadonlyMap<string, T>> | ReadonlyMap<string, T>;

export interface ManyLoadOptions<T = unknown> extends LoadOptions<T> {
  /** How many keys are looked up at a time; 16 by default. */
  readonly concurrency?: number | undefined;
}

/** By key, each once, in the order in which they were asked for. */
export type ManyLoads<T = unknown> = ReadonlyMap<
  string,
  Loaded<T> | { readonly status: "failed"; readonly error: CacheError }
>;

export interface ManyLoadParts extends CallTimeParts {
  readonly loadOne: LoadOne;
  readonly loading: Pick<Loading, "group">;
  /** Who has waited for so long to load a key probably waits for another node, and does not hold up the other keys. */
  readonly turnMs: number;
}

/** The keys of one call of the loader. */
interface Batch<T> {
  readonly keys: string[];
  readonly join: () => void;
  /** Null until it is called. */
  values: Promise<ReadonlyMap<string, T>> | null;
  /** Lets it be called. */
  readonly close: () => void;
  readonly isClosed: Promise<void>;
}

/** The time of a load runs while other keys are looked up. After this share of it, those that are known to be missing are loaded. */
const LOOKING = 1 / 10;

export async function getOrLoadMany<T>(
  parts: ManyLoadParts,
  keys: Iterable<string>,
  loader: ManyLoader<T>,
  given?: ManyLoadOptions<T>,
): Promise<ManyLoads<T>> {
  requireOptions("", given, [...LOAD_OPTIONS, "concurrency"]);
  requireLoader(loader);
  const { concurrency, deadlineMs, ...options } = given ?? {};
  const { loadOne, loading } = parts;
  const distinct = distinctKeys(keys);
  const time = new CallTime(parts, deadlineMs);
  const loads: Promise<Loaded<T> | { readonly status: "failed"; readonly error: CacheError }>[] = [];
  const { loadMs = LOAD_MS } = options;
  let haveAllLooked = false;
  let patience: TimerHandle | null = null;
  let batch = createBatch();

  function createBatch(): Batch<T> {
    let close = (): void => {};
    const isClosed = new Promise<void>((resolve) => (close = resolve));
    return { keys: [], join: loading.group(), values: null, close, isClosed };
  }

  function openBatch(): Batch<T> {
    // Who has waited for somebody else may come when the call for the others has gone out.
    if (batch.values !== null) batch = createBatch();
    return batch;
  }

  async function valueOf(key: string): Promise<T | undefined> {
    const own = openBatch();
    if (haveAllLooked) own.close();
    else if (own.keys.length === 0) patience = after(inBackground(parts.clock), loadMs * LOOKING, own.close);
    own.keys.push(key);
    own.join();
    await own.isClosed;
    // The first that comes to this asks for all.
    own.values ??= callLoader(loader, own.keys);
    return (await own.values).get(key);
  }

  /** @param looked called when the key is among those to be loaded, or waits for somebody else */
  async function loadWith(key: string, looked: () => void): Promise<Loaded<T>> {
    const askForAll = (): Promise<T | undefined> => {
      const value = valueOf(key);
      looked();
      return value;
    };
    const load = loadOne<T>(key, askForAll, { ...options, deadlineMs: time.leftMs }, looked, openBatch);
    if ((options.waitForOthersMs ?? 0) === 0) return load;
    const waiting = after(inBackground(parts.clock), parts.turnMs, looked);
    return load.finally(() => waiting.cancel());
  }

  await eachOf(distinct, concurrency, (key) => {
    return new Promise<void>((looked) => {
      const refusal = time.refusalOf(key);
      const load = refusal === null ? loadWith(key, looked) : Promise.reject(refusal);
      loads.push(load.catch((error: unknown) => ({ status: "failed", error: requireCacheError(error) })));
      load.then(
        () => looked(),
        () => looked(),
      );
    });
  });
  haveAllLooked = true;
  (patience as TimerHandle | null)?.cancel();
  batch.close();
  const results = await Promise.all(loads);
  return new Map(distinct.map((key, place) => [key, results[place] as (typeof results)[number]]));
}

async function callLoader<T>(
  loader: ManyLoader<T>,
  missing: readonly string[],
): Promise<ReadonlyMap<string, T>> {
  const values: unknown = await loader([...missing]);
  if (values instanceof Map) return values as ReadonlyMap<string, T>;
  throw new LoadError(`a loader of many keys must give a Map of their values, got ${describe(values)}`, null);
}
