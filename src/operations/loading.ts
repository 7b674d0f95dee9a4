/**
 * Loads a missing value once for all concurrent callers.
 *
 * Single flight: a load belongs to a key and to the version that its first caller saw (or to its absence).
 * Another caller shares the result if it saw the same or an older version, and began its read before the load
 * ended. A caller that saw a newer version, such as a delete, does not share it, because the loader may have
 * fetched the deleted value. Nor does a caller that arrived after the value's TTL had passed, which counts
 * from the start of the load.
 *
 * Late fills: a loaded value is stored as the successor of the version that was seen, so a concurrent set or
 * delete on any node wins. A policy that cannot order writes this way stores the value unless this node wrote
 * the key meanwhile, and so misses writes through other nodes. Callers whose read failed share a load only
 * with each other. Their value is not stored, because it might overwrite a newer one.
 */
import { whileRunning } from "@phyxius/clock";
import { EffectInterruptedError, EffectTimeoutError } from "@phyxius/effect";
import { Aborts } from "./aborts.ts";
import type { ClientOperations } from "./client-operations.ts";
import {
  AbortedError,
  LoadShedError,
  StoppedError,
  UnavailableError,
  UnreadableValueError,
} from "../base/errors.ts";
import { haveSameTags } from "./tags.ts";
import { pausedLoadError } from "./load-failures.ts";
import {
  Flights,
  type Flight,
  type FlightEnd,
  type FlightsOptions,
  type ReadOutcome,
  type SeenVersion,
  STALE_PAUSE_MS,
} from "./load-flight.ts";
import type { LoadRequest } from "./load-request.ts";
import { type LoadWaits, circularLoadError } from "./load-waits.ts";
import { endOf, type Loaded } from "../base/results.ts";
import { decodeStored } from "../storage/store/stored-value.ts";
import { compareMaybeVersions } from "../base/version.ts";
import { isMissOf } from "../replication/quorum/revisions.ts";
import { isFlushable, keyText } from "../base/key-names.ts";
import type { OperationHost } from "./host.ts";

export interface Loading {
  load<T>(request: LoadRequest): Promise<Loaded<T>>;
  /** Groups loads that share one loader call, for deadlock detection: see `LoadWaits.group`. */
  readonly group: LoadWaits["group"];
  /**
   * Records that this node is writing the key, so that a running load counts as outdated even if the policy
   * has no versions.
   */
  noteWrite(key: string): void;
}

/** A promise that never settles. It stands in for a load's result until the load has started. */
const NO_RESULT = new Promise<never>(() => {});

interface Caller {
  readonly number: number;
  readonly sinceMonoMs: number;
}

/**
 * The loading state of one key: its current callers and its latest load. It exists only while there is a
 * caller or a running load.
 */
interface KeyLoadState {
  callers: number;
  lastCaller: number;
  /** How many writes of the key this node has noted since this state was created. */
  writes: number;
  flight: Flight | null;
}

export function createLoading(
  node: OperationHost,
  client: ClientOperations,
  options: FlightsOptions,
): Loading {
  const flights = new Flights(node, client, options);
  const loads = new SharedLoads(node, client, flights, options.operationMs);
  return {
    load: (request) => loads.load(request),
    group: () => flights.waits.group(),
    noteWrite: (key) => loads.noteWrite(key),
  };
}

class SharedLoads {
  private readonly node: OperationHost;
  private readonly client: ClientOperations;
  private readonly flights: Flights;
  /** The deadline of each read from the cache. */
  private readonly operationMs: number;
  private readonly loadStates = new Map<string, KeyLoadState>();
  private readonly aborts = new Aborts();
  private lastFlight = 0;

  constructor(node: OperationHost, client: ClientOperations, flights: Flights, operationMs: number) {
    this.node = node;
    this.client = client;
    this.flights = flights;
    this.operationMs = operationMs;
    node.hooks.holds?.("keys that are being loaded", () => this.loadStates.size);
  }

  async load<T>(request: LoadRequest): Promise<Loaded<T>> {
    const { clock } = this.node;
    const { failures, waits, limiter } = this.flights;
    const { key, deadlineMs, signal } = request;
    if (signal?.aborted === true) {
      request.ticket?.end();
      throw new AbortedError(key);
    }
    const operation = this.client.begin("get", key, Math.min(this.operationMs, deadlineMs), request.context);
    const endMs = whileRunning(clock).now().monoMs + deadlineMs;
    const loadState = this.loadStates.get(key) ?? { callers: 0, lastCaller: 0, writes: 0, flight: null };
    this.loadStates.set(key, loadState);
    if (isFlushable(key)) this.node.loadTurns.noteLoad();
    loadState.callers++;
    const caller: Caller = { number: ++loadState.lastCaller, sinceMonoMs: operation.startedMonoMs };
    let removeCaller: (() => void) | undefined;
    try {
      operation.waitsForGone = request.whenUnavailable === "fail";
      operation.precedesLoad = true;
      const reading = this.client.read<T>(operation, true, request.ticket);
      const found = await (signal === undefined ? reading : this.aborts.within(signal, key, reading));
      request.count(endOf(found.status));
      if (found.status === "hit" || found.status === "negative") return found;
      if (found.status === "stale") {
        if (failures.recent(key, request.pauseMs ?? STALE_PAUSE_MS) === null) {
          this.flightFor(request, loadState, caller, {
            seenVersion: operation.seen,
            forgotten: 0,
            isStale: true,
          });
        }
        return found;
      }
      // An undecodable value still has a known version, so the load can replace it.
      const isUnknown = found.status === "unavailable" && !(found.error instanceof UnreadableValueError);
      if (isUnknown && request.whenUnavailable === "fail") throw found.error;
      const pauseMs = request.pauseMs ?? 0;
      const failure = failures.recent(key, pauseMs);
      if (failure !== null) throw pausedLoadError(failure, pauseMs);
      const last = loadState.flight?.number;
      if (last !== undefined && waits.isWaitingForCaller(last)) throw circularLoadError(key);
      // A read that was combined with a later write has no version, and its load must not be stored.
      const seenVersion = isUnknown || request.ticket?.isCombined === true ? undefined : operation.seen;
      const read = { seenVersion, forgotten: operation.forgotten };
      removeCaller = limiter?.addCaller(key);
      for (;;) {
        const other = loadState.flight;
        const flight = this.flightFor(request, loadState, caller, read);
        if (flight === other) request.onWait();
        const ending = () => (flight === other ? this.sharedEnd(flight, request) : flight.end);
        const loaded = await this.waitFor<T>(request, flight, ending, endMs);
        if (loaded === undefined) {
          // The result is expired or invalidated, so no later caller may share this load.
          if (loadState.flight === flight) loadState.flight = null;
        } else if (caller.sinceMonoMs < flight.overMonoMs) return loaded;
      }
    } finally {
      request.ticket?.end();
      removeCaller?.();
      loadState.callers--;
      this.forgetUnlessNeeded(key, loadState);
    }
  }

  noteWrite(key: string): void {
    const loadState = this.loadStates.get(key);
    if (loadState !== undefined) loadState.writes++;
  }

  /** Returns the existing load if this caller may share it, and otherwise starts a new one. */
  private flightFor(
    request: LoadRequest,
    loadState: KeyLoadState,
    caller: Caller,
    read: ReadOutcome,
  ): Flight {
    const { node, flights } = this;
    const { seenVersion } = read;
    const { flight, writes } = loadState;
    if (
      flight !== null &&
      isShareable(flight, seenVersion) &&
      caller.sinceMonoMs < flight.overMonoMs &&
      (flight.lastCaller === null || caller.number <= flight.lastCaller)
    ) {
      return flight;
    }
    const { epoch } = node.membership;
    const next: Flight = {
      number: ++this.lastFlight,
      seenVersion,
      end: NO_RESULT,
      isOutdated: () => loadState.writes !== writes || node.membership.isFlushed(request.key, epoch),
      startMonoMs: Number.POSITIVE_INFINITY,
      overMonoMs: Number.POSITIVE_INFINITY,
      tags: request.tags,
      generations: null,
      lastCaller: null,
    };
    // The load's write depends on the caller's read, so tombstone collection must wait for it from the start
    // of that read.
    const endUnderWay = node.underWay.begin(caller.sinceMonoMs);
    const isAlone = request.waitForOthersMs === 0 || seenVersion === undefined;
    next.end = (
      isAlone ? flights.fly(request, read, next) : this.flyInTurn(request, read, next, loadState)
    ).finally(() => {
      endUnderWay();
      next.lastCaller = loadState.lastCaller;
      this.forgetUnlessNeeded(request.key, loadState);
    });
    next.end.catch(() => {});
    loadState.flight = next;
    return next;
  }

  /**
   * Waits until no other node is loading the key, and reads the cache again before it calls the loader. A
   * value that was loaded meanwhile is newer than any version that this load's callers have seen.
   */
  private async flyInTurn(
    request: LoadRequest,
    read: ReadOutcome,
    next: Flight,
    loadState: KeyLoadState,
  ): Promise<FlightEnd> {
    const { clock, loadTurns } = this.node;
    const { key, waitForOthersMs } = request;
    let isStored = false;
    try {
      request.ticket?.end();
      await loadTurns.take(key, waitForOthersMs, request.context);
      const again = this.client.begin("get", key, this.operationMs, request.context);
      again.waitsForGone = false;
      again.precedesLoad = true;
      const found = await this.client.look(again).catch(() => undefined);
      if (found === undefined) return await this.flights.fly(request, read, next);
      if (found !== null && this.isReadable(found.value)) {
        isStored = true;
        next.overMonoMs = clock.now().monoMs + 1;
        return { json: decodeStored(found.value).json, ttlMs: 0, isStored, found };
      }
      next.seenVersion = again.seen;
      // Meanwhile, another caller on this node may have seen a newer version and started its own load. Share
      // that load unless the repeated read (`again`) saw an even newer version.
      const { flight } = loadState;
      if (flight !== null && flight !== next && isShareable(flight, next.seenVersion))
        return await flight.end;
      const end = await this.flights.fly(
        request,
        { ...read, seenVersion: again.seen, forgotten: again.forgotten },
        next,
      );
      ({ isStored } = end);
      return end;
    } finally {
      loadTurns.end(key, isStored);
    }
  }

  /** Whether this node can decode the stored value. If not, a load replaces it. */
  private isReadable(stored: string): boolean {
    try {
      const { json, staleMs } = decodeStored(stored);
      if (json === null) return staleMs === 0;
      this.node.values.decode(json);
      return true;
    } catch (error) {
      if (error instanceof UnreadableValueError) return false;
      throw error;
    }
  }

  /**
   * Waits for another caller's load. Returns undefined if one of its tags was deleted after its loader was
   * called.
   */
  private async sharedEnd(
    flight: Flight,
    { whenUnavailable, ticket }: LoadRequest,
  ): Promise<FlightEnd | undefined> {
    if (flight.tags.length === 0) return flight.end;
    const [end, now] = await Promise.all([flight.end, this.flights.tagsOf(flight.tags, ticket)]);
    if (end.found !== undefined) return end;
    // If the tags cannot be read, share the load anyway to avoid another request to the data source, unless
    // the caller chose `whenUnavailable: "fail"`.
    const isSure = now !== null || whenUnavailable === "load";
    return isSure && haveSameTags(flight.generations, now) ? end : undefined;
  }

  private async waitFor<T>(
    { key, deadlineMs, signal }: LoadRequest,
    flight: Flight,
    ending: () => Promise<FlightEnd | undefined>,
    endMs: number,
  ): Promise<Loaded<T> | undefined> {
    const { operations, clock, values } = this.node;
    // Round up, because the clock may have fractions of a millisecond and a timeout may not.
    const leftMs = Math.max(0, Math.ceil(endMs - whileRunning(clock).now().monoMs));
    const endWaiting = this.flights.waits.begin(flight.number);
    const watched = signal && this.aborts.watch(signal, key);
    try {
      const end = await operations.within(leftMs, () =>
        watched === undefined ? ending() : Promise.race([ending(), watched.raised]),
      );
      if (end === undefined) return undefined;
      const { json, ttlMs, isStored, found, unstorable } = end;
      // A value that was found in the cache may have expired while this caller waited.
      if (found !== undefined && !this.client.isFresh(found)) return undefined;
      // Record until when the result may be shared. Treat a TTL of 0 as 1 ms, so that the caller that started
      // the load still gets its value.
      if (flight.overMonoMs === Number.POSITIVE_INFINITY)
        flight.overMonoMs = flight.startMonoMs + (ttlMs || 1);
      // A value that cannot be encoded cannot be copied either, so its callers share it.
      if (json === null && unstorable !== undefined)
        return { status: "loaded", value: unstorable.value as T, isStored };
      if (json === null) return { status: "negative" };
      const value = values.decode<T>(json);
      if (found === undefined) return { status: "loaded", value, isStored };
      return { status: "hit", value, source: found.source, version: found.version };
    } catch (error) {
      if (error instanceof EffectInterruptedError) throw new StoppedError();
      // The load was dropped just before this caller joined it, so the caller starts another.
      if (error instanceof LoadShedError && error.reason === "no-callers") return undefined;
      if (!(error instanceof EffectTimeoutError)) throw error;
      throw new UnavailableError(
        `${keyText(key)} was not loaded within ${deadlineMs} ms; the load goes on, so ask again`,
      );
    } finally {
      endWaiting();
      watched?.end();
    }
  }

  private forgetUnlessNeeded(key: string, loadState: KeyLoadState): void {
    if (loadState.callers > 0 || loadState.flight?.lastCaller === null) return;
    if (this.loadStates.get(key) === loadState) this.loadStates.delete(key);
  }
}

/** Whether a caller that saw the version `own` may use this load's result. */
function isShareable({ isOutdated, seenVersion }: Flight, own: SeenVersion): boolean {
  return !isOutdated() && isAsNew(seenVersion, own);
}

/**
 * Whether version `a` is at least as new as `b`. The outcome of a failed read (undefined) only matches
 * another failed read.
 */
function isAsNew(a: SeenVersion, b: SeenVersion): boolean {
  if (a === undefined || b === undefined) return a === b;
  // `a` also counts as new enough if `b` is only the tombstone that replaced it after an eviction, which is
  // not a newer write.
  return compareMaybeVersions(a, b) >= 0 || (a !== null && isMissOf(b, a));
}
