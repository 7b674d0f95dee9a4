/** One load: asks the source of a value, and stores what it gives. */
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

/** After a failure a source is left alone for so long, as long as there is a stale value to give out. */
export const STALE_PAUSE_MS = 1000;
/**
 * When the source has nothing to keep any more, what is stale must end at once. So that there is nothing takes its place, for the
 * shortest time.
 */
const STALE_END_MS = 1;

export interface FlightEnd extends Given {
  readonly isStored: boolean;
  /** It was loaded by another node meanwhile, and found in the cache. */
  readonly found?: Found | undefined;
}

/** The version that a caller has met, or null for none. Undefined: the cache could not be read. */
export type Met = Version | null | undefined;

/** How a caller's look at the cache ended. */
export interface Looked {
  readonly met: Met;
  /** See the field of this name of an operation. */
  readonly forgotten: number;
  /** It has met a value that is only given until it is loaded again. */
  readonly isStale?: boolean;
}

export interface Flight {
  readonly number: number;
  /** Newer when the cache was looked at again before the load. */
  met: Met;
  end: Promise<FlightEnd>;
  /** This node has written the key since it began, or a flush has deleted it. */
  readonly isOutdated: () => boolean;
  /** Infinity until the loader is called. */
  startMonoMs: number;
  /** When the time of what it loads is over, by the monotonic clock, as far as that is known. */
  overMonoMs: number;
  readonly tags: readonly string[];
  /** Their generations before the source was asked; null where they could not be found out. */
  generations: Tags | null;
  /** The number of the last caller that came before it ended; null while it lasts. */
  lastCaller: number | null;
}

export interface Flights {
  /** Loads the value, and stores it as what follows the version that was met. */
  readonly fly: (request: LoadRequest, looked: Looked, next: Flight) => Promise<FlightEnd>;
  /** The present generations of tags. Null when they cannot be found out: then nothing can be stored under them. */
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
    // Whoever begins a load may have what it gives, also if it is not to be kept.
    const ownTtlMs = typeof request.ttlMs === "number" ? request.ttlMs || 1 : Number.POSITIVE_INFINITY;
    next.startMonoMs = clock.now().monoMs;
    next.overMonoMs = next.startMonoMs + ownTtlMs + staleMs;
    const operation = client.begin("load", key, operationMs);
    operation.waitsForGone = false;
    operation.forgotten = forgotten;
    operation.loadedIn = node.membership.epoch;
    const { id } = operation;
    emit({ type: "cache.load.started", operation: id, key });
    // As they were before the source was asked: what is deleted meanwhile may be what the source still says.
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
    // A policy that cannot tell when a value expires cannot tell that it is stale either.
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

  /** False when it could not be stored, or might replace something newer. */
  async function store(
    operation: PendingOperation,
    text: string,
    ttlMs: number,
    seen: Version | null,
    isOutdated: () => boolean,
  ): Promise<boolean> {
    // Its deadline is for storing; the loader has had its own time.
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
