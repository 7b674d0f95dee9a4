/** Performs a call of the cache's API, and notes what it reads and writes. */
import { CacheError, type Loaded, type Lookup } from "../../../src/index.ts";
import type { Swap } from "../../../src/base/results.ts";
import type { Entry, EntryChange } from "../../../src/operations/keyed-operations.ts";
import type { LoadOptions } from "../../../src/operations/load-options.ts";
import type { ManyLookups, ManyWrites } from "../../../src/operations/many.ts";
import type { Data, Operation } from "../../engine/contract/history.ts";

export type Methods = Readonly<Record<string, (...args: unknown[]) => unknown>>;

/** What one call does to one key. Values are JSON texts, and null stands for no value. */
export interface KeyAccess {
  kind: Operation["kind"];
  read?: string | null;
  written?: string;
  /** The version that the call has read, and the one that it has written. */
  versions?: { read?: string | null; written?: string | null };
  /** Undefined for the default. `kept` if the value inherits the time that its predecessor had left. */
  ttlMs?: number | "kept" | undefined;
  effect?: "touched" | "loaded";
  hasTags?: boolean;
  /** Set if this key failed in a call for several keys. */
  error?: unknown;
  /** Why reads of the key cannot be checked from this call on. */
  unchecked?: string | undefined;
}

/** A copy as plain data. Functions, and values that JSON cannot represent, become null. */
export function dataOf(value: unknown): Data {
  return JSON.parse(textOf(value instanceof Map ? [...value] : value) ?? "null") as Data;
}

function textOf(value: unknown): string | null {
  try {
    return JSON.stringify(value) ?? null;
  } catch {
    return null;
  }
}

export function outcomeOf(error: unknown): Pick<Operation, "result" | "error"> {
  const code = error instanceof CacheError ? error.code : "threw";
  return { result: code === "indeterminate" ? "indeterminate" : "fail", error: code };
}

type Accesses = Map<string, KeyAccess>;
type Invoke = <Result>(...args: unknown[]) => Promise<Result>;

/** @param accesses receives writes before they begin, since the call may never return */
export async function performCall(
  target: Methods,
  method: string,
  args: readonly unknown[],
  accesses: Accesses,
): Promise<unknown> {
  const invoke = target[method === "getOrLoad" ? "lookupOrLoad" : method] as Invoke;
  const key = typeof args[0] === "string" ? args[0] : "";
  const note = (access: KeyAccess): KeyAccess => (accesses.set(key, access), access);
  switch (method) {
    case "get": {
      const access = note({ kind: "get" });
      const value = await invoke(...args);
      access.read = textOf(value);
      return value;
    }
    case "lookup":
    case "read": {
      note({ kind: "get" });
      const found = await invoke<Lookup | Entry>(...args);
      note(readOf(found));
      return found;
    }
    case "getMany": {
      const found = await invoke<ManyLookups>(...args);
      for (const [each, lookup] of found) if (typeof each === "string") accesses.set(each, readOf(lookup));
      return found;
    }
    case "set":
      note({
        ...writeOf(args[1], args[2]),
        hasTags: (args[3] as LoadOptions | undefined)?.tags !== undefined,
      });
      return invoke(...args);
    case "setMany":
      return setMany(invoke, args, accesses);
    case "delete":
      note({ kind: "delete" });
      return invoke(...args);
    case "touch": {
      const access = note({ kind: "touch", ttlMs: args[1] as number });
      const isTouched = await invoke<boolean>(...args);
      Object.assign(access, isTouched ? { effect: "touched" } : { read: null });
      return isTouched;
    }
    case "compareAndSet": {
      const access = note(writeOf(args[2], args[3]));
      const swap = await invoke<Swap>(...args);
      if (swap.isSet) access.versions = { read: args[1] as string | null, written: swap.version };
      else note(readOf(swap));
      return swap;
    }
    case "increment":
    case "update":
    case "updateEntry": {
      note({ kind: "call", unchecked: "an update whose outcome is unknown" });
      const [result, access] = await update(invoke, method, args);
      note(access);
      return result;
    }
    case "getOrLoad":
      return ((await load(invoke, false, args, accesses)) as { value?: unknown }).value;
    case "lookupOrLoad":
    case "getOrLoadMany":
      return load(invoke, method === "getOrLoadMany", args, accesses);
    default:
      return invoke(...args);
  }
}

function readOf(found: object): KeyAccess {
  const { value, version = null, error } = found as Partial<Entry> & { error?: unknown };
  return error === undefined
    ? { kind: "get", read: textOf(value), versions: { read: version } }
    : { kind: "get", error };
}

function writeOf(value: unknown, ttlMs: unknown): KeyAccess {
  return { kind: "set", written: textOf(value) ?? "null", ttlMs: ttlMs as KeyAccess["ttlMs"] };
}

async function setMany(
  invoke: Invoke,
  [given, ...rest]: readonly unknown[],
  accesses: Accesses,
): Promise<ManyWrites> {
  if (typeof given !== "object" || given === null || !(Symbol.iterator in given))
    return invoke(given, ...rest);
  const entries = [...(given as Iterable<unknown>)];
  for (const entry of entries)
    if (Array.isArray(entry)) accesses.set(String(entry[0]), writeOf(entry[1], rest[0]));
  const results = await invoke<ManyWrites>(entries, ...rest);
  for (const [key, result] of results)
    if (result.status === "failed") Object.assign(accesses.get(key) ?? {}, { error: result.error });
  return results;
}

/** The cache may call the function of an update several times. Only the last call counts. */
async function update(
  invoke: Invoke,
  method: string,
  args: readonly unknown[],
): Promise<[unknown, KeyAccess]> {
  const [key, change, ...rest] = args;
  if (method === "increment" || typeof change !== "function") {
    const sum = await invoke<number>(...args);
    const by = Number(change ?? 1);
    // A sum that starts from 0 may have found no value, and fractions cannot be subtracted exactly.
    const isKnown = sum !== by && Number.isInteger(sum) && Number.isInteger(by);
    return [sum, { ...writeOf(sum, rest[0] ?? "kept"), ...(isKnown && { read: textOf(sum - by) }) }];
  }
  let access: KeyAccess = { kind: "call" };
  function watched(before: unknown): unknown {
    const read = textOf(method === "update" ? before : (before as Entry | undefined)?.value);
    const after = (change as (value: unknown) => unknown)(before);
    const next =
      method === "update"
        ? { value: after, ttlMs: rest[0] }
        : (after as EntryChange<unknown> | undefined)?.next;
    if (!next || (next.value === undefined && read === null)) access = { kind: "get", read };
    else if (next.value === undefined) access = { kind: "delete" };
    else access = { ...writeOf(next.value, next.ttlMs ?? "kept"), read };
    return after;
  }
  return [await invoke(key, watched, ...rest), access];
}

async function load(
  invoke: Invoke,
  isMany: boolean,
  args: readonly unknown[],
  accesses: Accesses,
): Promise<unknown> {
  const [keys, loader, options] = args as [unknown, (asked: unknown) => unknown, LoadOptions | undefined];
  if (typeof loader !== "function") return invoke(...args);
  const { ttlMs, staleMs = 0, negativeTtlMs = 0, tags } = options ?? {};
  const isPlain = typeof ttlMs !== "function" && staleMs === 0 && negativeTtlMs === 0;
  const byKey = <Each>(result: unknown): ReadonlyMap<string, Each> =>
    isMany ? (result instanceof Map ? result : new Map()) : new Map([[String(keys), result as Each]]);

  async function watched(asked: unknown): Promise<unknown> {
    const loaded = await loader(asked);
    for (const [key, value] of byKey(loaded)) {
      const hasTags = tags !== undefined;
      if (!isPlain)
        accesses.set(key, {
          kind: "getOrLoad",
          unchecked: "a load with staleMs, negativeTtlMs or a computed ttlMs",
        });
      else if (value !== undefined)
        accesses.set(key, { ...writeOf(value, ttlMs), kind: "getOrLoad", effect: "loaded", hasTags });
    }
    return loaded;
  }

  const result = await invoke(keys, watched, options);
  for (const [key, loaded] of byKey<Loaded>(result)) {
    const own = accesses.get(key);
    const isStored = loaded.status === "loaded" && loaded.isStored;
    if (own === undefined) {
      if (loaded.status === "hit") accesses.set(key, readOf(loaded));
    } else if (isStored && own.written === textOf(loaded.value)) delete own.effect;
  }
  return result;
}
