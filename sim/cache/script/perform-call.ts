/** Performs a call of the cache's API, and records it as commands of the specification. */
import { tryOr } from "../../engine/kernel/try-or.ts";
import { CacheError, type Loaded, type Lock, type LockOptions, type Lookup } from "../../../src/index.ts";
import type { Swap } from "../../../src/base/results.ts";
import type { Entry, EntryChange } from "../../../src/operations/keyed-operations.ts";
import type { LoadOptions } from "../../../src/operations/load-options.ts";
import type { ManyLookups, ManyWrites } from "../../../src/operations/many.ts";
import type { Data, Operation } from "../../engine/contract/history.ts";
import type { KeyCommand, LockCommand, Ttl, UpdateAttempt } from "../../engine/contract/key-command.ts";
import { memoized, type Mutable } from "../../engine/kernel/collections.ts";

export type Methods = Readonly<Record<string, (...args: unknown[]) => unknown>>;

/** The effect of one call on one key. Values are stored as JSON strings. */
export interface KeyAccess {
  readonly commands: KeyCommand[];
  /** The error, if this key failed within a call for several keys. */
  error?: unknown;
  /** A value that the call returned as freshly loaded, perhaps by the loader of another call. */
  loaded?: string | null;
  /**
   * Set if a load reported that there is no value, either from its loader or from a cached "not found"
   * result.
   */
  isNegative?: true;
}

export const NEGATIVE_READ: KeyCommand = { type: "read", found: null, isNegative: true };

export interface Recorder {
  /**
   * The call's effect on each key. Writes are recorded before they begin, because the call may never return.
   */
  readonly accesses: Map<string, KeyAccess>;
  readonly nowUs: () => number;
  readonly defaultTtlMs: number;
  /** The default TTL of atomic updates. */
  readonly updateTtlMs: number;
  readonly lockTtlMs: number;
  readonly ttlJitter: number;
}

interface Call extends Recorder {
  readonly method: string;
  readonly args: readonly unknown[];
  readonly invoke: <Result>(...args: unknown[]) => Promise<Result>;
}

/** Returns a copy as plain JSON data. Functions, and values that JSON cannot represent, become null. */
export function dataOf(value: unknown): Data {
  return JSON.parse(jsonOf(value instanceof Map ? [...value] : value)) as Data;
}

function jsonOf(value: unknown, replacer?: (name: string, part: unknown) => unknown): string {
  return tryOr(() => JSON.stringify(value, replacer) ?? "null", "null");
}

/**
 * Serializes a value so that the checks can compare it. With a custom serializer, values may contain bigints,
 * maps and sets.
 */
function textOf(value: unknown): string | null {
  if (value === undefined) return null;
  return jsonOf(value, (_, part) =>
    typeof part === "bigint" ? `${part}n` : part instanceof Map || part instanceof Set ? [...part] : part,
  );
}

export function outcomeOf(error: unknown): Pick<Operation, "result" | "error"> {
  const code = error instanceof CacheError ? error.code : "threw";
  return { result: code === "indeterminate" ? "indeterminate" : "fail", error: code };
}

export function performCall(
  target: Methods,
  method: string,
  args: readonly unknown[],
  recorder: Recorder,
): Promise<unknown> {
  const invoke = target[method === "getOrLoad" ? "lookupOrLoad" : method] as Call["invoke"];
  return PERFORMERS[method]?.({ ...recorder, method, args, invoke }) ?? invoke(...args);
}

const PERFORMERS: Readonly<Record<string, (call: Call) => Promise<unknown>>> = {
  get: (call) => perform(call, (value) => noteRead(call, { value })),
  lookup: (call) => perform<Lookup>(call, (found) => noteRead(call, found)),
  read: (call) => perform<Entry>(call, (found) => noteRead(call, found)),
  getMany: (call) =>
    perform<ManyLookups>(call, (all) => all.forEach((found, key) => noteRead(call, found, key))),
  remainingMs: (call) =>
    perform<number | undefined>(call, (remainingMs) =>
      note(call, remainingMs === undefined ? { type: "read", found: null } : { type: "exists", remainingMs }),
    ),
  set(call) {
    const [, value, ttlMs, options] = call.args;
    note(call, { type: "set", ...written(call, value, ttlMs), tags: tagsIn(options) });
    return perform(call);
  },
  delete(call) {
    note(call, { type: "delete" });
    return perform(call);
  },
  touch(call) {
    const command = note(call, { type: "touch", ttlMs: call.args[1] as number });
    return perform(call, (isTouched) => Object.assign(command, { isTouched }));
  },
  compareAndSet(call) {
    const [, expected, value, ttlMs = call.updateTtlMs] = call.args;
    const command = note(call, {
      type: "compareAndSet",
      expected: expected as string | null,
      ...written(call, value, ttlMs),
    });
    return perform<Swap>(call, (swap) =>
      Object.assign(
        command,
        { isSet: swap.isSet, version: swap.version },
        !swap.isSet && { found: textOf(swap.value) },
      ),
    );
  },
  increment(call) {
    const [, by = 1, ttlMs] = call.args;
    const command = note(call, { type: "increment", by: by as number, ttl: updateTtl(call, ttlMs) });
    return perform(call, (sum) => Object.assign(command, { sum }));
  },
  setMany,
  update,
  updateEntry: update,
  getOrLoad: async (call) => ((await load(call)) as { value?: unknown }).value,
  lookupOrLoad: load,
  getOrLoadMany: load,
  lock,
};

async function perform<Result>({ invoke, args }: Call, onResult?: (result: Result) => void): Promise<Result> {
  const result = await invoke<Result>(...args);
  onResult?.(result);
  return result;
}

function accessOf({ accesses }: Call, key: unknown): KeyAccess {
  return memoized(accesses, typeof key === "string" ? key : "", () => ({ commands: [] }));
}

function note(call: Call, command: KeyCommand, key = call.args[0]): KeyCommand {
  accessOf(call, key).commands.push(command);
  return command;
}

function noteRead(call: Call, result: object, key = call.args[0]): void {
  const { value, version, remainingMs, status, error } = result as Partial<Entry> & {
    status?: string;
    error?: unknown;
  };
  // Record only a finite remaining TTL, because `read` also returns Infinity under a policy that does not
  // know when values expire.
  const left = value !== undefined && Number.isFinite(remainingMs) && { remainingMs };
  if (error !== undefined) accessOf(call, key).error = error;
  else if (status === "negative") note(call, NEGATIVE_READ, key);
  else note(call, { type: "read", found: textOf(value), version, isStale: status === "stale", ...left }, key);
}

function ttlOf({ defaultTtlMs, ttlJitter }: Call, ttlMs: unknown): Ttl {
  const maxMs = typeof ttlMs === "number" ? ttlMs : defaultTtlMs;
  return { minMs: maxMs === Infinity ? maxMs : maxMs * (1 - ttlJitter), maxMs };
}

function updateTtl(call: Call, ttlMs: unknown): Ttl {
  return { ...ttlOf(call, ttlMs ?? call.updateTtlMs), isKept: ttlMs === undefined };
}

function written(call: Call, value: unknown, ttlMs: unknown): { value: string; ttl: Ttl } {
  return { value: textOf(value) ?? "null", ttl: ttlOf(call, ttlMs) };
}

function tagsIn(options: unknown): string[] {
  const tags = (options as LoadOptions | undefined)?.tags;
  return Array.isArray(tags) ? [...tags] : [];
}

async function setMany(call: Call): Promise<ManyWrites> {
  const [given, ...rest] = call.args;
  if (typeof given !== "object" || given === null || !(Symbol.iterator in given)) return perform(call);
  const entries = [...(given as Iterable<unknown>)];
  for (const entry of entries)
    if (Array.isArray(entry))
      accessOf(call, entry[0]).commands[0] = { type: "set", ...written(call, entry[1], rest[0]) };
  const results = await call.invoke<ManyWrites>(entries, ...rest);
  for (const [key, result] of results)
    if (result.status === "failed") accessOf(call, key).error = result.error;
  return results;
}

async function update(call: Call): Promise<unknown> {
  const [key, change, ...rest] = call.args as [unknown, (before: unknown) => unknown, ...unknown[]];
  if (typeof change !== "function") return perform(call);
  const isOfEntry = call.method === "updateEntry";
  const attempts: Mutable<UpdateAttempt>[] = [];
  const results: unknown[] = [];
  note(call, { type: "update", attempts });

  function watched(before: unknown): unknown {
    const entry = (isOfEntry ? before : { value: before }) as Entry | undefined;
    const attempt: Mutable<UpdateAttempt> = { found: textOf(entry?.value), version: entry?.version };
    const after = change(before);
    const { result, next } = (
      isOfEntry ? (after ?? {}) : { result: after, next: { value: after, ttlMs: rest[0] } }
    ) as EntryChange<unknown>;
    const value = textOf(next?.value);
    if (next && (isOfEntry || value === null || value !== attempt.found || next.ttlMs !== undefined))
      attempt.next = { value, ttl: updateTtl(call, next.ttlMs) };
    attempts.push(attempt);
    results.push(result);
    return after;
  }

  const result = await call.invoke(key, watched, ...rest);
  for (const [index, attempt] of attempts.entries())
    attempt.isDiscarded = textOf(results[index]) !== textOf(result);
  return result;
}

type LoadCommand = Mutable<Extract<KeyCommand, { type: "load" }>>;

async function load(call: Call): Promise<unknown> {
  const [keys, loader, options] = call.args as [
    unknown,
    (asked: unknown) => unknown,
    LoadOptions | undefined,
  ];
  if (typeof loader !== "function") return perform(call);
  const isMany = call.method === "getOrLoadMany";
  const { ttlMs, staleMs = 0, negativeTtlMs } = options ?? {};
  const loads = new Map<unknown, LoadCommand>();
  const byKey = <Each>(result: unknown): ReadonlyMap<unknown, Each> =>
    isMany ? (result instanceof Map ? result : new Map()) : new Map([[keys, result as Each]]);

  async function watchedLoader(asked: unknown): Promise<unknown> {
    const fromUs = call.nowUs();
    const askedKeys = isMany ? [...(asked as string[])] : [keys];
    const loaded = await loader(asked);
    // If a function computes the TTL, start with an empty range. `watchedTtl` widens it with each result.
    const ttl = {
      ...(typeof ttlMs === "function" ? { minMs: Infinity, maxMs: 0 } : ttlOf(call, ttlMs)),
      staleMs,
    };
    for (const key of askedKeys) {
      const value = textOf(byKey(loaded).get(key));
      const command: LoadCommand = {
        type: "load",
        value,
        ttl,
        tags: tagsIn(options),
        ...(value === null && { negativeTtlMs }),
        loader: { fromUs, untilUs: call.nowUs() },
      };
      loads.set(key, command);
      note(call, command, key);
    }
    return loaded;
  }

  /**
   * Calls the user's TTL function. That function gets no key, so its result is recorded for every loaded key
   * with this value.
   */
  function watchedTtl(value: unknown): number {
    const computedMs = (ttlMs as (value: unknown) => number)(value);
    const { minMs, maxMs } = ttlOf(call, computedMs);
    const text = textOf(value);
    for (const each of loads.values()) {
      if (each.value === text)
        each.ttl = {
          minMs: Math.min(minMs, each.ttl.minMs),
          maxMs: Math.max(maxMs, each.ttl.maxMs),
          staleMs,
        };
    }
    return computedMs;
  }

  const result = await call.invoke(
    keys,
    watchedLoader,
    typeof ttlMs === "function" ? { ...options, ttlMs: watchedTtl } : options,
  );
  for (const [key, each] of byKey<Loaded>(result)) {
    if (each.status === "hit" || each.status === "stale") noteRead(call, each, key);
    if (each.status === "negative") accessOf(call, key).isNegative = true;
    if (each.status !== "loaded") continue;
    const own = loads.get(key);
    if (own?.value === textOf(each.value)) own.isStored = each.isStored;
    else accessOf(call, key).loaded = textOf(each.value);
  }
  return result;
}

function lock(call: Call): Promise<unknown> {
  const { ttlMs = call.lockTtlMs } = (call.args[1] ?? {}) as LockOptions;
  const command: Mutable<LockCommand> = { type: "lock", ttlMs };
  note(call, command);
  return perform<Lock | undefined>(call, (held) => {
    if (held === undefined) return;
    command.token = held.token;
    held.signal.addEventListener("abort", () => void (command.endedUs ??= call.nowUs()));
    const release = held.release.bind(held);
    async function watchedRelease(): Promise<void> {
      // Record the release only if the lock was still held, because releasing a lock that was already lost
      // sends no request.
      const wasHeld = command.endedUs === undefined;
      await release();
      if (wasHeld) command.releasedUs = call.nowUs();
    }
    Object.defineProperty(held, "release", { value: watchedRelease, configurable: true, writable: true });
  });
}
