/**
 * The operations of a namespace that can be cleared. Its keys have the present generation of the namespace in them (see
 * `generations.ts`), so what belongs to an earlier one is not found any more, and expires.
 *
 * A read goes to the keys of the generation that is known, and asks at the same time which one is the present one. If it is
 * another, it begins again. A write asks first: others may see what it does in an earlier generation, and then it would have
 * happened twice. Why that is linearizable where the policy is: whoever was told of the earlier generation had begun before
 * the new one was there, so all operations in the earlier one may be taken to have happened before the clearing, in the
 * order that they had.
 */
import { requireDeadline, requireKey } from "../arguments.ts";
import { AbortedError, InvalidArgumentError, NotSupportedError, UnavailableError } from "../errors.ts";
import { createAborts } from "./aborts.ts";
import { CallTime } from "./call-time.ts";
import { compareMaybeVersions, formatVersion, type Version } from "../local/version.ts";
import {
  type CountEnd,
  createKeyedOperations,
  type KeyedOperations,
  type KeyedParts,
  type OperationOptions,
} from "./keyed-operations.ts";
import { withGeneration } from "./generation-versions.ts";
import { generationKeyOf, prefixOf } from "../local/key-names.ts";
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
import type { OnFound, Reads } from "./reads.ts";
import { endOf, type Loaded, type Lookup } from "./results.ts";

export interface Clearable extends KeyedOperations {
  /**
   * Deletes all keys of the namespace, whoever wrote them: when it has resolved, nobody finds what was written before it.
   * Throws as `set` does, and `NotSupportedError`.
   */
  clear(options?: OperationOptions): Promise<void>;
}

/** Options of a load that is given out, and not stored. */
const NOT_KEPT = { ttlMs: () => 0, staleMs: 0, negativeTtlMs: 0 };

async function refuse(error: UnavailableError): Promise<never> {
  throw error;
}

const TOO_LATE = "the call has no time left after it was asked whether the namespace was cleared";

/** The keys of one generation. */
interface View {
  readonly generation: Version | null;
  readonly keyed: KeyedOperations;
  /** The same for what may begin again, and so is counted when it is over. */
  readonly uncounted: Reads;
}

const UNCOUNTED: CountEnd = () => {};

export function createClearable(parts: KeyedParts, name: string, count: CountEnd): Clearable {
  const { clock, cleared, generations, resolved, values } = parts;
  const { deadlineMs: usualMs } = resolved.timing;
  const staleMsMax = resolved.nearCopies?.staleMsMax ?? 0;
  const group = generationKeyOf(name);
  const aborts = createAborts();
  let known: View = viewOf(cleared.latestOf(group));
  /** Where nothing is ever stored: for when the generation cannot be found out. */
  const unknown = { keyed: keyedOf("?") };
  /** When the last question began that was answered with the generation that is known, by the monotonic clock. */
  let askedMs = Number.NEGATIVE_INFINITY;
  /** How many calls of `clear` had ended here by then. */
  let endsThen = 0;

  /** The keys of the generation that anybody has met here last. */
  function latest(): View {
    const generation = cleared.latestOf(group);
    if (compareMaybeVersions(generation, known.generation) !== 0) known = viewOf(generation);
    return known;
  }

  function viewOf(generation: Version | null): View {
    const text = generation === null ? "" : formatVersion(generation);
    let uncounted: Reads | null = null;
    return {
      generation,
      keyed: keyedOf(text),
      get uncounted() {
        return (uncounted ??= keyedOf(text, UNCOUNTED));
      },
    };
  }

  function keyedOf(generation: string, countEnd = count): Reads & KeyedOperations {
    const prefix = prefixOf(name, generation);
    const own = createKeyedOperations(parts, prefix, countEnd, prefixOf(name, ""));
    return generation === "" ? own : withGeneration(own, generation);
  }

  /** The keys of the generation that is the present one at some moment after the call. */
  async function present(deadlineMs = usualMs, waitsForGone = true): Promise<View> {
    const { monoMs } = clock.now();
    const before = cleared.endsOf(group);
    const asked = cleared.noteAsked();
    // What is no deadline is refused by the operation itself.
    const askMs = Number.isInteger(deadlineMs) && deadlineMs > 0 ? deadlineMs : usualMs;
    const generation = await generations.now(group, askMs, waitsForGone);
    cleared.meet(group, generation, asked);
    const view = latest();
    const isLatest = compareMaybeVersions(generation, view.generation) === 0;
    // An answer from before a clearing here may name what was cleared.
    if (isLatest && cleared.endsOf(group) === before) {
      askedMs = Math.max(askedMs, monoMs);
      endsThen = before;
    }
    return view;
  }

  /** With near copies a read may be as old as these. */
  function mayBeOutdated(): boolean {
    return clock.now().monoMs < askedMs + staleMsMax && cleared.endsOf(group) === endsThen;
  }

  /** Counts a read once, however often it has begun. What was refused is no read. */
  async function counted<A>(reading: Promise<A>, isFound: (result: A) => boolean): Promise<A> {
    try {
      const result = await reading;
      count(isFound(result) ? "hits" : "misses");
      return result;
    } catch (error) {
      const isRefused = error instanceof InvalidArgumentError || error instanceof NotSupportedError;
      if (!isRefused) count("getErrors");
      throw error;
    }
  }

  /**
   * @param work gets the options for the time that is left
   * @param onUnknown what becomes of it when the present generation cannot be found out
   * @param aged corrects a result that has waited so long for the present generation
   */
  async function inPresent<A, Options extends OperationOptions>(
    options: Options | undefined,
    work: (reads: Reads, options: Options | undefined, onFound?: OnFound) => Promise<A>,
    onUnknown: (error: UnavailableError) => Promise<A>,
    aged: (result: A, waitedMs: number) => A = (result) => result,
  ): Promise<A> {
    const untilMs = clock.now().monoMs + (options?.deadlineMs ?? usualMs);
    let left = options;
    for (;;) {
      const tried = latest();
      const found = { atMs: Number.POSITIVE_INFINITY, remainingMs: 0 };
      const attempt = work(tried.uncounted, left, (remainingMs) => {
        found.atMs = clock.now().monoMs;
        found.remainingMs = remainingMs;
      });
      // What cannot be is refused before anything is asked. Of the rest somebody hears below, or nobody has to.
      await Promise.race([attempt, Promise.resolve()]);
      attempt.catch(() => {});
      let now: View;
      try {
        now = await present(left?.deadlineMs);
      } catch (error) {
        if (error instanceof UnavailableError) return onUnknown(error);
        throw error;
      }
      const waitedMs = clock.now().monoMs - found.atMs;
      if (now === tried && waitedMs <= 0) return attempt;
      if (now === tried && waitedMs < found.remainingMs) return aged(await attempt, waitedMs);
      const deadlineMs = Math.floor(untilMs - clock.now().monoMs);
      if (deadlineMs < 1) return onUnknown(new UnavailableError(TOO_LATE));
      left = { ...(options as Options), deadlineMs };
      // The value has ended meanwhile. That is no miss: it may have been replaced before.
      if (now === tried) return work(tried.uncounted, left);
    }
  }

  /** Asks for the present generation, and then writes to its keys in the time that is left. */
  async function write<A, Options extends OperationOptions>(
    options: Options | undefined,
    work: (keyed: KeyedOperations, options: Options | undefined) => Promise<A>,
  ): Promise<A> {
    const { deadlineMs = usualMs } = options ?? {};
    requireDeadline(deadlineMs);
    const { monoMs } = clock.now();
    const failed = (error: unknown): never => {
      if (error instanceof UnavailableError) count("writeErrors");
      throw error;
    };
    const { keyed } = await present(deadlineMs).catch(failed);
    const passedMs = clock.now().monoMs - monoMs;
    if (passedMs === 0) return work(keyed, options);
    const leftMs = Math.floor(deadlineMs - passedMs);
    if (leftMs < 1) return failed(new UnavailableError(TOO_LATE));
    return work(keyed, { ...(options as Options), deadlineMs: leftMs });
  }

  /** The keys that a call goes to which asks first, since it is for many or may have to load. */
  async function viewFor(waitsForGone: boolean, deadlineMs?: number): Promise<KeyedOperations> {
    return (mayBeOutdated() ? latest() : await present(deadlineMs, waitsForGone)).keyed;
  }

  /**
   * The same for a loader, which is asked also when the cache cannot be read. Then nothing is stored.
   *
   * @returns the keys, and the options for the time that is left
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
      const keyed = await (signal instanceof AbortSignal ? aborts.within(signal, name, looking) : looking);
      return [keyed, left()];
    } catch (error) {
      // Any keys will do for a call that was aborted: it ends as it begins, and says so of each key.
      if (error instanceof AbortedError) return [known.keyed, options];
      if (mustRead || !(error instanceof UnavailableError)) throw error;
      return [unknown.keyed, { ...(left() as Options), ...NOT_KEPT }];
    }
  }

  const keyed: Clearable = {
    peek: (key) => (mayBeOutdated() ? latest() : unknown).keyed.peek(key),

    async lookup<T>(key: string, options?: OperationOptions): Promise<Lookup<T>> {
      if (mayBeOutdated()) return latest().keyed.lookup<T>(key, options);
      const found = await inPresent(
        options,
        (view, left, onFound) => view.lookup<T>(key, left, onFound),
        async (error): Promise<Lookup<T>> => ({ status: "unavailable", error }),
      );
      count(endOf(found.status));
      return found;
    },

    async get<T>(key: string, options?: OperationOptions): Promise<T | undefined> {
      const result = await keyed.lookup<T>(key, options);
      if (result.status === "unavailable") throw result.error;
      return result.status === "hit" ? result.value : undefined;
    },

    read: <T>(key: string, options?: OperationOptions) =>
      counted(
        inPresent(
          options,
          (view, left, onFound) => view.read<T>(key, left, onFound),
          refuse,
          (entry, waitedMs) => ({ ...entry, remainingMs: entry.remainingMs - waitedMs }),
        ),
        ({ value }) => value !== undefined,
      ),

    remainingMs: (key, options) =>
      counted(
        inPresent(
          options,
          (view, left, onFound) => view.remainingMs(key, left, onFound),
          refuse,
          (remainingMs, waitedMs) => remainingMs && remainingMs - waitedMs,
        ),
        (remainingMs) => remainingMs !== undefined,
      ),

    set(key, value, ttlMs, options) {
      const kept = values.keep(value);
      return write(options, (view, left) => view.set(key, kept, ttlMs, left));
    },
    delete: (key, options) => write(options, (view, left) => view.delete(key, left)),
    touch: (key, ttlMs, options) => write(options, (view, left) => view.touch(key, ttlMs, left)),
    compareAndSet(key, expected, value, ttlMs, options) {
      const kept = values.keep(value);
      return write(options, (view, left) => view.compareAndSet(key, expected, kept, ttlMs, left));
    },
    update: (key, change, ttlMs, options) =>
      write(options, (view, left) => view.update(key, change, ttlMs, left)),
    updateEntry: (key, change, options) =>
      write(options, (view, left) => view.updateEntry(key, change, left)),
    increment: (key, by, ttlMs, options) =>
      write(options, (view, left) => view.increment(key, by, ttlMs, left)),

    async lookupOrLoad<T>(key: string, loader: Loader<T>, options?: LoadOptions<T>): Promise<Loaded<T>> {
      // What cannot be is refused before anything is asked.
      parts.client.admit(() => {
        requireKey(key, resolved.limits);
        requireLoad(parts, loader, options);
      });
      const [view, left] = await viewToLoad(options);
      return view.lookupOrLoad(key, loader, left);
    },

    async getOrLoad<T>(key: string, loader: Loader<T>, options?: LoadOptions<T>): Promise<T | undefined> {
      const result = await keyed.lookupOrLoad<T>(key, loader, options);
      return result.status === "negative" ? undefined : result.value;
    },

    async getMany<T>(keys: Iterable<string>, options?: ManyOptions): Promise<ManyLookups<T>> {
      const time = new CallTime(parts, options?.deadlineMs);
      try {
        const view = await viewFor(true, options?.deadlineMs);
        return await view.getMany<T>(keys, options && { ...options, deadlineMs: time.leftMs });
      } catch (error) {
        if (!(error instanceof UnavailableError)) throw error;
        return new Map(distinctKeys(keys).map((key) => [key, { status: "unavailable", error }]));
      }
    },

    async setMany(entries, ttlMs, options): Promise<ManyWrites> {
      const time = new CallTime(parts, options?.deadlineMs);
      const kept = distinctEntries(entries, values);
      try {
        const { keyed: view } = await present(options?.deadlineMs);
        return await view.setMany(kept, ttlMs, options && { ...options, deadlineMs: time.leftMs });
      } catch (error) {
        if (!(error instanceof UnavailableError)) throw error;
        return new Map(kept.map(([key]) => [key, { status: "failed", error }]));
      }
    },

    async getOrLoadMany<T>(
      keys: Iterable<string>,
      loader: ManyLoader<T>,
      options?: ManyLoadOptions<T>,
    ): Promise<ManyLoads<T>> {
      const [view, left] = await viewToLoad(options);
      return view.getOrLoadMany(keys, loader, left);
    },

    async clear(options) {
      const { deadlineMs = usualMs } = options ?? {};
      try {
        await generations.end(group, options, deadlineMs);
      } finally {
        // Whatever became of it, no near copy from before is read here.
        cleared.noteEnd(group);
      }
    },
  };
  return keyed;
}
