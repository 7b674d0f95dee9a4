/**
 * Loads what the cache does not have, once for all who ask.
 *
 * Single flight. A load belongs to the key and to the version that its caller had met (or to there being none).
 * Whoever meets the same one or an older one while the load is under way, or had begun to look before it ended, shares
 * its end. Whoever meets a newer one, a delete say, does not: what the load found may be what was deleted. Nor does
 * who came when the time of what is being loaded was over already, since time to live counts from the start of the load:
 * the value may be as old as that.
 *
 * Late fills. What was loaded is stored as what follows the version met at first, so a set or a delete that came
 * meanwhile stays, whoever made it. A policy that cannot order it so stores it unless this node wrote the key
 * meanwhile; of what other nodes wrote it knows nothing. And who could not read the key, and so met nothing, shares
 * only with others who could not, and what is loaded for them is not stored: it might replace something newer.
 */
import { EffectInterruptedError, EffectTimeoutError } from "@phyxius/effect";
import { createAborts } from "./aborts.ts";
import type { ClientOperations } from "./client-operations.ts";
import {
  AbortedError,
  LoadShedError,
  StoppedError,
  UnavailableError,
  UnreadableValueError,
} from "../base/errors.ts";
import { sizeOf } from "../base/hooks.ts";
import { haveSameTags } from "./tags.ts";
import { createLoadFailures, refuseForNow } from "./load-failures.ts";
import {
  createFlights,
  type Flight,
  type FlightEnd,
  type FlightsOptions,
  type Looked,
  type Met,
  STALE_PAUSE_MS,
} from "./load-flight.ts";
import { createLoadLimiter } from "./load-limiter.ts";
import type { LoadRequest } from "./load-request.ts";
import { createLoadWaits, type LoadWaits, refuseCircle } from "./load-waits.ts";
import { endOf, type Loaded } from "../base/results.ts";
import { decodeStored } from "../storage/store/stored-value.ts";
import { compareMaybeVersions } from "../base/version.ts";
import { isMissOf } from "../replication/quorum/revisions.ts";
import { keyText } from "../base/key-names.ts";
import type { OperationHost } from "./host.ts";

export interface Loading {
  load<T>(request: LoadRequest): Promise<Loaded<T>>;
  /** See `LoadWaits`. */
  readonly group: LoadWaits["group"];
  /** This node writes the key: what is being loaded for it is outdated where versions do not say so. */
  noteWrite(key: string): void;
}

/** Until it has begun. */
const NO_END = new Promise<never>(() => {});

/** Somebody who asks for a key. */
interface Caller {
  /** See `Interest`. */
  readonly number: number;
  readonly sinceMonoMs: number;
}

/** Of one key: who is asking for it at the moment, and the last load since somebody has been. */
interface Interest {
  callers: number;
  /** Numbers the callers, from the first since there has always been one. */
  lastCaller: number;
  /** How often this node has written the key meanwhile. */
  writes: number;
  flight: Flight | null;
}

export function createLoading(
  node: OperationHost,
  client: ClientOperations,
  options: FlightsOptions,
): Loading {
  const { operations, clock, values, loadTurns, underWay } = node;
  const { operationMs, limits } = options;
  const interests = new Map<string, Interest>();
  const aborts = createAborts();
  const waits = createLoadWaits(node.hooks);
  const failures = createLoadFailures(clock, sizeOf(node.hooks, "failedLoads"));
  const limiter = Number.isFinite(limits.loadsMax) ? createLoadLimiter(limits, waits) : null;
  if (limiter !== null) node.hooks.holds?.("entries of the load limiter", limiter.size);
  const { fly, tagsOf } = createFlights(node, client, waits, failures, limiter, options);
  node.hooks.holds?.("failed loads beyond the limit", failures.excess);
  let lastFlight = 0;
  node.hooks.holds?.("keys that are being loaded", () => interests.size);

  /**
   * Waits until no other node loads the key, and looks again. What was loaded meanwhile is in the cache, and newer than
   * whatever anybody who shares this load has met.
   */
  async function flyInTurn(
    request: LoadRequest,
    looked: Looked,
    next: Flight,
    interest: Interest,
  ): Promise<FlightEnd> {
    const { key, waitForOthersMs } = request;
    let isStored = false;
    try {
      await loadTurns.take(key, waitForOthersMs);
      const again = client.begin("get", key, operationMs);
      again.waitsForGone = false;
      again.precedesLoad = true;
      const found = await client.look(again).catch(() => undefined);
      if (found === undefined) return await fly(request, looked, next);
      if (found !== null && isReadable(found.value)) {
        isStored = true;
        next.overMonoMs = clock.now().monoMs + 1;
        return { json: decodeStored(found.value).json, ttlMs: 0, isStored, found };
      }
      next.met = again.seen;
      // Somebody here who had met something newer at first has not waited for this load, but may have met the same by now.
      const { flight } = interest;
      if (flight !== null && flight !== next && isShareable(flight, next.met)) return await flight.end;
      const end = await fly(request, { ...looked, met: again.seen, forgotten: again.forgotten }, next);
      ({ isStored } = end);
      return end;
    } finally {
      loadTurns.end(key, isStored);
    }
  }

  /** A value that this node cannot parse gives way to what it loads. */
  function isReadable(stored: string): boolean {
    try {
      const { json } = decodeStored(stored);
      if (json !== null) values.decode(json);
      return true;
    } catch (error) {
      if (error instanceof UnreadableValueError) return false;
      throw error;
    }
  }

  /** The load that this caller may share, or else a new one. */
  function flightFor(request: LoadRequest, interest: Interest, caller: Caller, looked: Looked): Flight {
    const { met } = looked;
    const { flight, writes } = interest;
    if (
      flight !== null &&
      isShareable(flight, met) &&
      caller.sinceMonoMs < flight.overMonoMs &&
      (flight.lastCaller === null || caller.number <= flight.lastCaller)
    ) {
      return flight;
    }
    const { epoch } = node.membership;
    const next: Flight = {
      number: ++lastFlight,
      met,
      end: NO_END,
      isOutdated: () => interest.writes !== writes || node.membership.isFlushed(request.key, epoch),
      startMonoMs: Number.POSITIVE_INFINITY,
      overMonoMs: Number.POSITIVE_INFINITY,
      tags: request.tags,
      generations: null,
      lastCaller: null,
    };
    // What it stores follows from what its caller has met.
    const endUnderWay = underWay.begin(caller.sinceMonoMs);
    const isAlone = request.waitForOthersMs === 0 || met === undefined;
    next.end = (isAlone ? fly(request, looked, next) : flyInTurn(request, looked, next, interest)).finally(
      () => {
        endUnderWay();
        next.lastCaller = interest.lastCaller;
        forgetUnlessNeeded(request.key, interest);
      },
    );
    // Callers that wait get the result; none has to wait.
    next.end.catch(() => {});
    interest.flight = next;
    return next;
  }

  /** The end of a load that somebody else began; undefined if one of its tags was deleted since it asked the source. */
  async function sharedEnd(flight: Flight, { whenUnavailable }: LoadRequest): Promise<FlightEnd | undefined> {
    if (flight.tags.length === 0) return flight.end;
    const [end, now] = await Promise.all([flight.end, tagsOf(flight.tags)]);
    if (end.found !== undefined) return end;
    // Where the tags cannot be found out, one load for all is better than one for each, unless a caller wants to be sure.
    const isSure = now !== null || whenUnavailable === "load";
    return isSure && haveSameTags(flight.generations, now) ? end : undefined;
  }

  function forgetUnlessNeeded(key: string, interest: Interest): void {
    if (interest.callers > 0 || interest.flight?.lastCaller === null) return;
    if (interests.get(key) === interest) interests.delete(key);
  }

  async function waitFor<T>(
    { key, deadlineMs, signal }: LoadRequest,
    flight: Flight,
    ending: () => Promise<FlightEnd | undefined>,
    endMs: number,
  ): Promise<Loaded<T> | undefined> {
    // A clock may count parts of milliseconds; a duration has none.
    const leftMs = Math.max(0, Math.ceil(endMs - clock.now().monoMs));
    const endWaiting = waits.begin(flight.number);
    const watched = signal && aborts.watch(signal, key);
    try {
      const end = await operations.within(leftMs, () =>
        watched === undefined ? ending() : Promise.race([ending(), watched.raised]),
      );
      if (end === undefined) return undefined;
      const { json, ttlMs, isStored, found } = end;
      // What was found in the cache may have ended while this caller waited for something else.
      if (found !== undefined && !client.isFresh(found)) return undefined;
      // Whoever began the load may always have what it gave.
      if (flight.overMonoMs === Number.POSITIVE_INFINITY)
        flight.overMonoMs = flight.startMonoMs + (ttlMs || 1);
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

  return {
    async load<T>(request: LoadRequest): Promise<Loaded<T>> {
      const { key, deadlineMs, signal } = request;
      if (signal?.aborted === true) throw new AbortedError(key);
      const sinceMonoMs = clock.now().monoMs;
      const endMs = sinceMonoMs + deadlineMs;
      const interest = interests.get(key) ?? { callers: 0, lastCaller: 0, writes: 0, flight: null };
      interests.set(key, interest);
      interest.callers++;
      const caller: Caller = { number: ++interest.lastCaller, sinceMonoMs };
      let removeCaller: (() => void) | undefined;
      try {
        const operation = client.begin("get", key, Math.min(operationMs, deadlineMs));
        operation.waitsForGone = request.whenUnavailable === "fail";
        operation.precedesLoad = true;
        const reading = client.read<T>(operation, true);
        const found = await (signal === undefined ? reading : aborts.within(signal, key, reading));
        request.count(endOf(found.status));
        if (found.status === "hit" || found.status === "negative") return found;
        if (found.status === "stale") {
          if (failures.recent(key, request.pauseMs ?? STALE_PAUSE_MS) === null) {
            flightFor(request, interest, caller, { met: operation.seen, forgotten: 0, isStale: true });
          }
          return found;
        }
        // A value that cannot be read any more was met all the same, and gives way to what is loaded.
        const isUnknown = found.status === "unavailable" && !(found.error instanceof UnreadableValueError);
        if (isUnknown && request.whenUnavailable === "fail") throw found.error;
        const pauseMs = request.pauseMs ?? 0;
        const failure = failures.recent(key, pauseMs);
        if (failure !== null) throw refuseForNow(failure, pauseMs);
        const last = interest.flight?.number;
        if (last !== undefined && waits.isWaitingForCaller(last)) throw refuseCircle(key);
        const met = isUnknown ? undefined : operation.seen;
        const looked = { met, forgotten: operation.forgotten };
        removeCaller = limiter?.addCaller(key);
        for (;;) {
          const other = interest.flight;
          const flight = flightFor(request, interest, caller, looked);
          if (flight === other) request.onWait();
          const ending = () => (flight === other ? sharedEnd(flight, request) : flight.end);
          const loaded = await waitFor<T>(request, flight, ending, endMs);
          if (loaded === undefined) {
            // It has ended, or the caller may know of the deletion, so nobody shares it any more.
            if (interest.flight === flight) interest.flight = null;
          } else if (caller.sinceMonoMs < flight.overMonoMs) return loaded;
        }
      } finally {
        removeCaller?.();
        interest.callers--;
        forgetUnlessNeeded(key, interest);
      }
    },
    group: () => waits.group(),
    noteWrite(key) {
      const interest = interests.get(key);
      if (interest !== undefined) interest.writes++;
    },
  };
}

/** Whether who has met this may be given what the load gives. */
function isShareable({ isOutdated, met }: Flight, own: Met): boolean {
  return !isOutdated() && isAsNew(met, own);
}

/** Whether a load that began with the first met nothing older than the second. */
function isAsNew(a: Met, b: Met): boolean {
  if (a === undefined || b === undefined) return a === b;
  // The tombstone of an evicted value is no newer write.
  return compareMaybeVersions(a, b) >= 0 || (a !== null && isMissOf(b, a));
}
