/**
 * The operations of a namespace that can be cleared. Stored keys include the namespace's current generation
 * (see `generations.ts`), so values of earlier generations are no longer found, and are freed later.
 *
 * A read may be retried in a newer generation (see `clearable-reads.ts`). A write looks up the generation
 * first, because a retried write could be observed twice. This is linearizable if the policy is: an operation
 * that saw the earlier generation began before the `clear` completed, so all such operations can be ordered
 * before the `clear`, in their original order.
 */
import { whileRunning } from "@phyxius/clock";
import { requireDeadline, requireKey } from "../base/arguments.ts";
import {
  AbortedError,
  CacheError,
  IndeterminateError,
  InvalidArgumentError,
  NotSupportedError,
  UnavailableError,
} from "../base/errors.ts";
import { Aborts } from "./aborts.ts";
import { CallTime } from "./call-time.ts";
import { createClearableReads } from "./clearable-reads.ts";
import { keptAfterClearMs } from "./generation-users.ts";
import type { KeyedOperations } from "./keyed-operations.ts";
import type { CountEnd, KeyedParts } from "./key-calls.ts";
import type { OperationOptions } from "./operation-options.ts";
import type { Reads } from "./reads.ts";
import {
  createGenerationViews,
  type GenerationView,
  type GenerationViews,
  TOO_LATE,
} from "./generation-views.ts";
import { generationKeyOf } from "../base/key-names.ts";
import { requireLoad } from "./load-one.ts";
import type { LoadOptions } from "./load-options.ts";
import type { Loader } from "./load-request.ts";
import {
  distinctEntries,
  distinctKeys,
  type ManyLookups,
  type ManyOptions,
  type ManyWrites,
} from "./many.ts";
import type { ManyLoader, ManyLoadOptions, ManyLoads } from "./many-loads.ts";
import { endOf, type Loaded } from "../base/results.ts";

export interface Clearable extends KeyedOperations {
  /**
   * Deletes all keys of the namespace, whichever node wrote them. Once it resolves, no read returns a value
   * written before it, except that other nodes may serve `nearCopies` for up to `staleMsMax`. Throws as `set`
   * does, and `NotSupportedError`.
   */
  clear(options?: OperationOptions): Promise<void>;
}

/** Load options that return the loaded value without storing it. */
const NOT_KEPT = { ttlMs: () => 0, staleMs: 0, negativeTtlMs: 0 };

type Loads = Pick<KeyedOperations, "lookupOrLoad" | "getOrLoad" | "getOrLoadMany" | "getMany">;
type Writes = Omit<KeyedOperations, keyof Loads | keyof Reads>;

export function createClearable(parts: KeyedParts, name: string, count: CountEnd): Clearable {
  const { cleared, generations } = parts;
  const { deadlineMs: usualMs } = parts.resolved.timing;
  const group = generationKeyOf(name);
  const views = createGenerationViews(parts, name, count);
  return {
    ...createClearableReads(parts, views, count),
    ...createClearableWrites(parts, views, count),
    ...createClearableLoads(parts, views, name, count),
    async clear(options) {
      const { deadlineMs = usualMs } = options ?? {};
      try {
        await generations.end(group, options, deadlineMs);
      } finally {
        // Even a failed `clear` may have taken effect, so in any case stop serving this node's local copies
        // from before the call.
        cleared.noteEnd(group);
      }
    },
  };
}

function createClearableWrites(parts: KeyedParts, { present }: GenerationViews, count: CountEnd): Writes {
  const { clock, values } = parts;
  const keptMs = keptAfterClearMs(parts.resolved.timing);
  const { deadlineMs: usualMs } = parts.resolved.timing;

  /** Looks up the current generation, and then runs the write in it with the remaining time. */
  async function write<A, Options extends OperationOptions>(
    options: Options | undefined,
    work: (keyed: KeyedOperations, options: Options | undefined) => Promise<A>,
  ): Promise<A> {
    const { deadlineMs = usualMs } = options ?? {};
    parts.client.admit(() => requireDeadline(deadlineMs));
    const { monoMs } = whileRunning(clock).now();
    const { keyed } = await present(deadlineMs);
    const passedMs = whileRunning(clock).now().monoMs - monoMs;
    if (passedMs === 0) return work(keyed, options);
    const leftMs = Math.floor(deadlineMs - passedMs);
    if (leftMs < 1) throw new UnavailableError(TOO_LATE);
    return work(keyed, { ...(options as Options), deadlineMs: leftMs });
  }

  /**
   * Like `write`, for a write that depends on the present value. If it was so slow that a concurrent `clear`
   * may have freed that value, it could have started over from nothing, so its result is not returned.
   */
  async function modify<A>(
    options: OperationOptions | undefined,
    work: (keyed: KeyedOperations, options: OperationOptions | undefined) => Promise<A>,
  ): Promise<A> {
    const { monoMs } = clock.now();
    let used: KeyedOperations | undefined;
    const result = await write(options, (keyed, left) => work((used = keyed), left));
    if (clock.now().monoMs - monoMs < keptMs) return result;
    const now = await present(options?.deadlineMs).catch(() => null);
    if (now !== null && now.keyed === used) return result;
    throw new IndeterminateError(
      `the update took over ${keptMs} ms, and its namespace may have been cleared meanwhile; read the key again`,
    );
  }

  /** Counts any `CacheError` except those for invalid arguments and unsupported calls. */
  function countFailure(error: unknown): void {
    const isRefused = error instanceof InvalidArgumentError || error instanceof NotSupportedError;
    if (error instanceof CacheError && !isRefused) count("writeErrors");
  }

  /** Counts one error if the call fails, whichever of its steps caused that. */
  function counted<A>(call: Promise<A>): Promise<A> {
    call.catch(countFailure);
    return call;
  }

  return {
    set(key, value, ttlMs, options) {
      const kept = values.keep(value);
      return counted(write(options, (view, left) => view.set(key, kept, ttlMs, left)));
    },
    delete: (key, options) => counted(write(options, (view, left) => view.delete(key, left))),
    touch: (key, ttlMs, options) => counted(write(options, (view, left) => view.touch(key, ttlMs, left))),
    compareAndSet(key, expected, value, ttlMs, options) {
      const kept = values.keep(value);
      return counted(modify(options, (view, left) => view.compareAndSet(key, expected, kept, ttlMs, left)));
    },
    update: (key, change, ttlMs, options) =>
      counted(modify(options, (view, left) => view.update(key, change, ttlMs, left))),
    updateEntry: (key, change, options) =>
      counted(modify(options, (view, left) => view.updateEntry(key, change, left))),
    increment: (key, by, ttlMs, options) =>
      counted(modify(options, (view, left) => view.increment(key, by, ttlMs, left))),

    async setMany(entries, ttlMs, options): Promise<ManyWrites> {
      const time = new CallTime(parts, options?.deadlineMs);
      const kept = distinctEntries(entries, values);
      let outcomes: ManyWrites;
      try {
        const { keyed: view } = await present(options?.deadlineMs);
        outcomes = await view.setMany(kept, ttlMs, options && { ...options, deadlineMs: time.leftMs });
      } catch (error) {
        if (!(error instanceof UnavailableError)) throw error;
        outcomes = new Map(kept.map(([key]) => [key, { status: "failed", error }]));
      }
      for (const outcome of outcomes.values()) if (outcome.status === "failed") countFailure(outcome.error);
      return outcomes;
    },
  };
}

function createClearableLoads(
  parts: KeyedParts,
  views: GenerationViews,
  name: string,
  count: CountEnd,
): Loads {
  const { resolved } = parts;
  const { deadlineMs: usualMs } = resolved.timing;
  const { latest, present, atOnce, unknown } = views;
  const aborts = new Aborts();

  async function viewFor(waitsForGone: boolean, deadlineMs?: number): Promise<GenerationView> {
    return atOnce(deadlineMs) ?? (await present(deadlineMs, waitsForGone));
  }

  /**
   * Chooses the generation for a load. If the generation cannot be read, the loader still runs, but its value
   * is not stored.
   *
   * @returns the operations of that generation, and options whose deadline is the remaining time
   */
  async function viewToLoad<Options extends LoadOptions<never>>(
    options: Options | undefined,
  ): Promise<[keyed: KeyedOperations, options: Options | undefined]> {
    const mustRead = options?.whenUnavailable === "fail";
    const { deadlineMs = usualMs } = options ?? {};
    const time = new CallTime(parts, options?.deadlineMs);
    const left = (): Options | undefined => {
      if (options?.deadlineMs === undefined) return options;
      return { ...options, deadlineMs: time.leftMs };
    };
    const { signal } = options ?? {};
    try {
      const looking = viewFor(mustRead, Math.min(usualMs, deadlineMs));
      const { keyed } = await (signal instanceof AbortSignal
        ? aborts.within(signal, name, looking)
        : looking);
      return [keyed, left()];
    } catch (error) {
      // An aborted call can use any generation, because it fails at once with an `AbortedError` for each key.
      if (error instanceof AbortedError) return [latest().keyed, options];
      if (mustRead || !(error instanceof UnavailableError)) throw error;
      return [unknown, { ...(left() as Options), ...NOT_KEPT }];
    }
  }

  const loads: Loads = {
    async lookupOrLoad<T>(key: string, loader: Loader<T>, options?: LoadOptions<T>): Promise<Loaded<T>> {
      // Reject invalid arguments before sending any request.
      parts.client.admit(() => {
        requireKey(key, resolved.limits);
        requireLoad(parts, loader, options);
      });
      const [view, left] = await viewToLoad(options);
      return view.lookupOrLoad(key, loader, left);
    },

    async getOrLoad<T>(key: string, loader: Loader<T>, options?: LoadOptions<T>): Promise<T | undefined> {
      const result = await loads.lookupOrLoad<T>(key, loader, options);
      return result.status === "negative" ? undefined : result.value;
    },

    async getOrLoadMany<T>(
      keys: Iterable<string>,
      loader: ManyLoader<T>,
      options?: ManyLoadOptions<T>,
    ): Promise<ManyLoads<T>> {
      const [view, left] = await viewToLoad(options);
      return view.getOrLoadMany(keys, loader, left);
    },

    async getMany<T>(keys: Iterable<string>, options?: ManyOptions): Promise<ManyLookups<T>> {
      const time = new CallTime(parts, options?.deadlineMs);
      let found: ManyLookups<T>;
      try {
        const { uncounted } = await viewFor(true, options?.deadlineMs);
        found = await uncounted.getMany<T>(keys, options && { ...options, deadlineMs: time.leftMs });
      } catch (error) {
        if (!(error instanceof UnavailableError)) throw error;
        found = new Map(distinctKeys(keys).map((key) => [key, { status: "unavailable", error }]));
      }
      for (const { status } of found.values()) if (status !== "refused") count(endOf(status));
      return found;
    },
  };
  return loads;
}
