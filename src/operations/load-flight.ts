/** Runs a single load: calls the loader, and stores its value in the cache. */
import { createAskLoader, type Given } from "./ask-loader.ts";
import type { ClientOperations } from "./client-operations.ts";
import { countLoadError, countLoading, failureKind } from "../base/observe/counting.ts";
import { LoadError, LoadShedError, messageOf, StoppedError, UnavailableError } from "../base/errors.ts";
import { type GenerationNow, generationsOf } from "./tags.ts";
import type { LoadFailures } from "./load-failures.ts";
import type { LoadLimiter } from "./load-limiter.ts";
import type { LoadRequest } from "./load-request.ts";
import type { LoadWaits } from "./load-waits.ts";
import type { Found } from "../policies/policy.ts";
import type { PendingOperation } from "../replication/operation.ts";
import type { Limits } from "../base/options.ts";
import { encodeStored, type Tags } from "../storage/store/stored-value.ts";
import type { Version } from "../base/version.ts";
import type { OperationHost } from "./host.ts";

/** The default pause before a failed loader is called again, while a stale value can be served. */
export const STALE_PAUSE_MS = 1000;
/**
 * If a refresh yields nothing to cache, the stale value must disappear at once. A negative entry with this minimal TTL replaces
 * it.
 */
const STALE_END_MS = 1;

export interface FlightEnd extends Given {
  readonly isStored: boolean;
  /** Set if another node loaded the value meanwhile, and it was read from the cache instead. */
  readonly found?: Found | undefined;
}

/** The version that a caller's cache read saw. It is null if the key had none, and undefined if the read failed. */
export type Met = Version | null | undefined;

/** The outcome of the cache read that precedes a load. */
export interface Looked {
  readonly met: Met;
  /** The read's `Operation.forgotten`: the highest version counter that the responding replicas have dropped. */
  readonly forgotten: number;
  /** True if the read found a stale value, which is served only until it has been reloaded. */
  readonly isStale?: boolean;
}

export interface Flight {
  readonly number: number;
  /** The version that the load's caller saw. It is updated if the cache is read again before the loader runs. */
  met: Met;
  end: Promise<FlightEnd>;
  /** Whether this node has written the key, or a flush has deleted it, since the load began. */
  readonly isOutdated: () => boolean;
  /** When the load started, by the monotonic clock. Infinity while it waits for another node's load. */
  startMonoMs: number;
  /** When the loaded value expires, by the monotonic clock. Infinity while that is unknown. */
  overMonoMs: number;
  readonly tags: readonly string[];
  /** The generations of the tags before the loader was called, or null if they could not be read. */
  generations: Tags | null;
  /** The number of the last caller that arrived before the load ended, or null while the load runs. */
  lastCaller: number | null;
}

export interface Flights {
  /** Calls the loader, and stores its value as the successor of the version that the caller saw. */
  readonly fly: (request: LoadRequest, looked: Looked, next: Flight) => Promise<FlightEnd>;
  /** Reads the current generations of the tags. Returns null if that fails, in which case the value cannot be stored. */
  readonly tagsOf: (names: readonly string[]) => Promise<Tags | null>;
}

export interface FlightsOptions {
  readonly limits: Limits;
  readonly operationMs: number;
  readonly generationNow: GenerationNow;
}

export function createFlights(
  node: OperationHost,
  client: ClientOperations,
  waits: LoadWaits,
  failures: LoadFailures,
  limiter: LoadLimiter | null,
  { limits, operationMs, generationNow }: FlightsOptions,
): Flights {
  const { state, policy, operations, emit, clock } = node;
  const askLoader = createAskLoader(node, waits, limits);

  async function fly(
    request: LoadRequest,
    { met, forgotten, isStale = false }: Looked,
    next: Flight,
  ): Promise<FlightEnd> {
    const { number: flight, isOutdated } = next;
    const { key, staleMs } = request;
    // Use at least 1 ms, so that the caller that starts a load gets its value even with a TTL of 0.
    const ownTtlMs = typeof request.ttlMs === "number" ? request.ttlMs || 1 : Number.POSITIVE_INFINITY;
    next.startMonoMs = clock.now().monoMs;
    next.overMonoMs = next.startMonoMs + ownTtlMs + staleMs;
    const operation = client.begin("load", key, operationMs);
    operation.waitsForGone = false;
    operation.forgotten = forgotten;
    operation.loadedIn = node.membership.epoch;
    const { id } = operation;
    emit({ type: "cache.load.started", operation: id, key });
    // Read the tags before calling the loader, so that deleting a tag during the load also invalidates the loaded value.
    const tags = request.tags.length === 0 ? undefined : await tagsOf(request.tags);
    next.generations = tags ?? null;
    let given: Given;
    try {
      const turn = limiter?.acquire(flight, key, request.batch?.()) ?? null;
      if (turn !== null) {
        request.onWait();
        await turn;
      }
      given = await askLoader(request, flight);
      failures.forget(key);
    } catch (error) {
      if (error instanceof LoadShedError) {
        state.swap((current) => countLoading(current, "shed"));
        emit({ type: "cache.load.shed", operation: id, key, reason: error.reason });
        throw error;
      }
      // Otherwise the freed slot would start a loader on a node that is stopping.
      if (error instanceof StoppedError) limiter?.rejectQueued(error);
      if (error instanceof LoadError) failures.note(key, error, request.pauseMs ?? STALE_PAUSE_MS);
      const code = failureKind(error);
      state.swap((current) => countLoadError(current, code));
      emit({ type: "cache.load.error", operation: id, key, code, error: messageOf(error) });
      throw error;
    } finally {
      limiter?.release(flight);
    }
    const { json, ttlMs } = given;
    // A policy without `fill` does not report expiry times, so it cannot serve stale values.
    const spareMs = json === null || policy.fill === undefined ? 0 : staleMs;
    const endsStale = ttlMs === 0 && isStale;
    const lifetimeMs = endsStale ? STALE_END_MS : ttlMs === 0 ? 0 : ttlMs + spareMs;
    const text = encodeStored(
      endsStale ? { json: null, staleMs: 0 } : { json, staleMs: spareMs, tags: tags ?? undefined },
    );
    const isStored =
      lifetimeMs > 0 &&
      met !== undefined &&
      tags !== null &&
      (await store(operation, text, lifetimeMs, met, isOutdated));
    state.swap((current) => countLoading(current, "loads"));
    emit({ type: "cache.load.completed", operation: id, key, isStored, isNegative: json === null });
    return { json, ttlMs, isStored };
  }

  async function tagsOf(names: readonly string[]): Promise<Tags | null> {
    try {
      return await generationsOf(generationNow, names, operationMs, false);
    } catch (error) {
      if (error instanceof UnavailableError) return null;
      throw error;
    }
  }

  /** Stores a loaded value. Returns false if that failed, or if the value might overwrite a newer one. */
  async function store(
    operation: PendingOperation,
    text: string,
    ttlMs: number,
    seen: Version | null,
    isOutdated: () => boolean,
  ): Promise<boolean> {
    // Restart the deadline for the write, because the loader had its own time limit.
    operation.untilMonoMs = clock.now().monoMs + operation.deadlineMs;
    try {
      return await operations.run(operation, async (running) => {
        if (policy.fill !== undefined) return policy.fill(running, text, ttlMs, seen);
        if (isOutdated()) return false;
        node.hooks.onKey?.("loaded-without-fill", operation.key);
        await policy.set(running, text, ttlMs);
        return true;
      });
    } catch (thrown) {
      const code = failureKind(client.explain(operation, thrown));
      state.swap((current) => countLoadError(current, code));
      return false;
    }
  }

  return { fly, tagsOf };
}
