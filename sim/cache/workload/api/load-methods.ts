/** Performs the same load through any of the cache's loading methods, which all take the same options. */
import type { KeyedOperations, Loaded, Loader, LoadOptions } from "../../../../src/index.ts";

/**
 * Loads a key through one of the cache's loading methods.
 * @param way any integer, which selects the method
 */
export async function load<T>(
  way: number,
  part: KeyedOperations,
  key: string,
  loader: Loader<T>,
  options: LoadOptions<T>,
): Promise<T | undefined> {
  if (way % 3 === 0) return part.getOrLoad(key, loader, options);
  return loadedValue(await lookUpOrLoad(way, part, key, loader, options));
}

/** Like `load`, but also returns where the value came from. */
export async function lookUpOrLoad<T>(
  way: number,
  part: KeyedOperations,
  key: string,
  loader: Loader<T>,
  options: LoadOptions<T>,
): Promise<Loaded<T>> {
  if (way % 2 === 0) return part.lookupOrLoad(key, loader, options);
  const loadMany = async (): Promise<ReadonlyMap<string, T>> => {
    const value = await loader(key);
    return new Map(value === undefined ? [] : [[key, value]]);
  };
  const loaded = (await part.getOrLoadMany([key], loadMany, options)).get(key);
  if (loaded === undefined) throw new Error(`wrong answer: a call that loads "${key}" gave no result for it`);
  if (loaded.status === "failed") throw loaded.error;
  return loaded;
}

export function loadedValue<T>(loaded: Loaded<T>): T | undefined {
  return loaded.status === "negative" ? undefined : loaded.value;
}
