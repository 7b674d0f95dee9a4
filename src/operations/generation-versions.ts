import type { Entry, EntryChange, KeyedOperations } from "./keyed-operations.ts";
import type { OperationOptions } from "./operation-options.ts";
import type { LoadOptions } from "./load-options.ts";
import type { Loader } from "./load-request.ts";
import type { ManyOptions } from "./many.ts";
import type { ManyLoader, ManyLoadOptions } from "./many-loads.ts";
import type { OnFound, Reads } from "./reads.ts";

/**
 * Appends the namespace's generation to every version that the operations return. Some policies count writes
 * per key, so the next generation reuses the same versions, and a compare-and-set must not confuse them.
 */
export function withGeneration(keyed: Reads & KeyedOperations, generation: string): Reads & KeyedOperations {
  const ending = `/${generation}`;

  function name<Result extends object>(result: Result): Result {
    const { version } = result as { readonly version?: unknown };
    return typeof version === "string" ? { ...result, version: version + ending } : result;
  }

  function nameAll<Result extends object>(results: ReadonlyMap<string, Result>): Map<string, Result> {
    return new Map([...results].map(([key, result]) => [key, name(result)]));
  }

  /**
   * Removes the generation from an expected version. A version from another generation becomes one that
   * matches no value.
   */
  function expectedHere(version: string | null): string | null {
    if (typeof version !== "string" || version === "") return version;
    return version.endsWith(ending) ? version.slice(0, -ending.length) : `${version}${ending}`;
  }

  return {
    ...keyed,
    peek<T>(key: string) {
      const found = keyed.peek<T>(key);
      return found && name(found);
    },
    lookup: async <T>(key: string, options?: OperationOptions, onFound?: OnFound) =>
      name(await keyed.lookup<T>(key, options, onFound)),
    read: async <T>(key: string, options?: OperationOptions, onFound?: OnFound) =>
      name(await keyed.read<T>(key, options, onFound)),
    lookupOrLoad: async <T>(key: string, loader: Loader<T>, options?: LoadOptions<T>) =>
      name(await keyed.lookupOrLoad<T>(key, loader, options)),
    getMany: async <T>(keys: Iterable<string>, options?: ManyOptions) =>
      nameAll(await keyed.getMany<T>(keys, options)),
    getOrLoadMany: async <T>(keys: Iterable<string>, loader: ManyLoader<T>, options?: ManyLoadOptions<T>) =>
      nameAll(await keyed.getOrLoadMany<T>(keys, loader, options)),
    compareAndSet: async <T>(
      key: string,
      expected: string | null,
      value: unknown,
      ttlMs?: number,
      options?: OperationOptions,
    ) => name(await keyed.compareAndSet<T>(key, expectedHere(expected), value, ttlMs, options)),
    updateEntry: <T, Result>(
      key: string,
      change: (entry: Entry<T> | undefined) => EntryChange<Result>,
      options?: OperationOptions,
    ) => {
      const changeNamed = (entry: Entry<T> | undefined) => change(entry && name(entry));
      return keyed.updateEntry(key, typeof change === "function" ? changeNamed : change, options);
    },
  };
}
