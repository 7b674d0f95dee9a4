/**
 * Chooses where to pause one request while the other runs: between two of its calls that conflict with the
 * other request.
 */
import { CLIENTS } from "../../engine/contract/program-steps.ts";
import type { HoldPoint, Overlap } from "../../campaign/trials/trials.ts";
import type { LiveCall } from "../calls/live-call.ts";
import { patternOf as keyPatternOf } from "../stores/store.ts";
import {
  type TrialResponse,
  holdKindOf,
  type Observation,
  type Wait,
  backendCallsOf,
} from "./observation.ts";
import type { TrialPair } from "./plan-format.ts";

/** The backend calls and data accesses of a request when no other request precedes or overlaps it. */
export interface Profile {
  readonly answer: TrialResponse;
  /** The backend calls that the programs make for the request. */
  readonly calls: readonly LiveCall[];
  /** The request's other waits before its response, such as timers and file operations. */
  readonly waits: readonly Wait[];
  /** The tables, collections, key patterns and paths that the request reads. */
  readonly reads: ReadonlySet<string>;
  readonly writes: ReadonlySet<string>;
  /**
   * Whether the request changes a file or SQLite database. Such a write makes no network call, and may come
   * after the last one.
   */
  readonly storesLocally: boolean;
  /** Whether the request never waits, so that no other request can interleave with it. */
  readonly isAtomic: boolean;
}

/**
 * A request with at most this many calls is paused at every call, since requests may also conflict through
 * memory.
 */
const POINTS_MAX = 8;
const OFFSETS_MAX = 16;
const WAITS_MAX = 16;
/** A network round trip, plus the time to open a connection. */
const ROUND_TRIP_MS = 2.5;
/** The number of simultaneous requests in a burst. It exceeds the size of typical connection pools. */
const BURST = 32;
const BURST_MS_MAX = 15_000;
/** How long a call is delayed so that a background worker can overtake it. Most workers poll more often. */
const DELAY_MS = 1200;

export const patternOf = (name: string): string => name.toLowerCase().replaceAll(/[\w-]*\d[\w-]*/g, "*");
/** Identifies a call by its kind and its source lines, without its data. */
export const signatureOf = ({ request, origin }: LiveCall): string =>
  [patternOf(request.kind), ...origin.stack.map(({ file, line }) => `${file}:${line}`)].join();

export const namesIn = (call: LiveCall, side: "reads" | "writes"): string[] =>
  (call.request.access?.[side] ?? []).map(patternOf);

/** Whether a call reads or writes the given table or key pattern. Either name may have a schema prefix. */
export function touches(call: LiveCall, side: "reads" | "writes", table: string): boolean {
  const own = table.toLowerCase();
  return (call.request.access?.[side] ?? [])
    .flatMap((name) => [name.toLowerCase(), keyPatternOf(name).toLowerCase()])
    .some((name) => name === own || own.endsWith(`.${name}`) || name.endsWith(`.${own}`));
}

/**
 * Summarizes one request's calls and data accesses. @param index the index of that request, which must have
 * run first
 */
export function profileOf(
  { answers, calls: all, waits: allWaits = [], effects }: Observation,
  index: number,
  isIgnored: (table: string) => boolean,
): Profile {
  const answer = answers[index] as TrialResponse;
  // Skip WebSocket messages pushed to clients, since they have no response that could be delayed to pause the
  // request.
  const calls = backendCallsOf(all, answer.operation).filter(
    ({ to, request }) => !(to === CLIENTS && request.protocol === "websocket"),
  );
  // File waits matter only if the request changes files (a table ending in `/`). Most services use files just
  // for logs and templates.
  const changesFiles = effects.some(({ table }) => table.endsWith("/") && !isIgnored(table));
  const waits = allWaits.filter(
    ({ activity, kind }) => activity === answer.operation && (changesFiles || !kind.startsWith("file")),
  );
  const isAlone = answers.every((each) => each === undefined || each === answer);
  const written = [
    ...calls.flatMap((call) => namesIn(call, "writes")),
    ...(isAlone ? effects : []).map(({ table }) => patternOf(table)),
  ];
  return {
    answer,
    calls,
    waits,
    reads: new Set(calls.flatMap((call) => namesIn(call, "reads"))),
    writes: new Set(written.filter((table) => !isIgnored(table))),
    storesLocally: effects.some(
      ({ machine, table }) => !isIgnored(table) && calls.some(({ from }) => from === machine),
    ),
    isAtomic:
      calls.length === 0 &&
      effects.length === 0 &&
      waits.every(({ kind }) => kind === "timer") &&
      answer.tookMs <= ROUND_TRIP_MS,
  };
}

type Access = Pick<Profile, "reads" | "writes">;

export function conflict(a: Access, b: Access): boolean {
  return (
    [...a.writes].some((name) => b.reads.has(name) || b.writes.has(name)) ||
    [...a.reads].some((name) => b.writes.has(name))
  );
}

export function conflictsWith(call: LiveCall, other: Access): boolean {
  return conflict(
    { reads: new Set(namesIn(call, "reads")), writes: new Set(namesIn(call, "writes")) },
    other,
  );
}

export function ordersOf(
  a: Profile,
  b: Profile,
  pair: Pick<TrialPair, "isPrivate" | "restarts" | "isTriedAlone" | "isThorough" | "isSimultaneous">,
): Overlap[] {
  if (pair.isSimultaneous === true) return [{ kind: "overlap", first: 0, at: 0 }];
  const isSameKind = a.answer.request.f === b.answer.request.f;
  const sharesMemory = isSameKind || pair.restarts === true || a.storesLocally || b.storesLocally;
  const directions = isSameKind ? [0] : [0, 1];
  const overlaps = directions.flatMap((first): Overlap[] => {
    const [held, other] = first === 0 ? [a, b] : [b, a];
    if (held.isAtomic) return [];
    const holdMs = Math.ceil(2 * other.answer.tookMs) + 15;
    const includesLast = pair.isPrivate === true || pair.restarts === true || held.storesLocally;
    const points = [
      ...(held.calls.length === 0 ? offsetsMs(held, pair.isThorough === true) : []),
      ...heldCalls(held, other, sharesMemory, includesLast).map((call) => pointOf(held, call, holdMs)),
      ...heldWaits(held, holdMs),
    ];
    return points.map((at) => ({ kind: "overlap", first, at }));
  });
  return pair.isTriedAlone === true ? [...overlaps, ...ordersAlone(a)] : overlaps;
}

/**
 * The delays after which to start the second request. 0 may occur twice, as opening a connection may slow the
 * first try.
 */
function offsetsMs({ answer: { tookMs }, waits }: Profile, isThorough: boolean): number[] {
  const count = Math.min(OFFSETS_MAX, Math.ceil(tookMs));
  const spread = isThorough ? Array.from({ length: count }, (_, at) => (at * tookMs) / count) : [tookMs / 2];
  const timers = waits.flatMap(({ kind, afterMs }) => (kind === "timer" && afterMs < tookMs ? afterMs : []));
  // Timers that start together with the request are already covered by offset 0.
  const later = [...new Set(timers)].filter((ms) => ms > ROUND_TRIP_MS);
  return [0, ...spread, ...later.slice(-POINTS_MAX)];
}

/**
 * Chooses non-network waits at which to pause a request. None are needed if it makes network calls and stores
 * nothing locally.
 */
function heldWaits({ calls, waits: all }: Profile, holdMs: number): HoldPoint[] {
  const waits = all.filter(({ kind }) => kind !== "timer");
  const isStoring = ({ kind }: Wait): boolean => kind === "file write" || kind === "sqlite";
  if (calls.length > 0 && !waits.some(isStoring)) return [];
  const chosen = new Set(
    waits.toSorted((a, b) => Number(isStoring(b)) - Number(isStoring(a))).slice(0, WAITS_MAX),
  );
  return waits
    .filter((wait) => chosen.has(wait))
    .map((wait) => ({
      kind: wait.kind,
      nth: waits.filter(({ kind }) => kind === wait.kind).indexOf(wait),
      holdMs,
    }));
}

function heldCalls(held: Profile, other: Profile, sharesMemory: boolean, includesLast: boolean): LiveCall[] {
  const calls = held.calls.filter((call) => holdKindOf(call) !== null);
  const all = calls
    .slice(0, includesLast ? undefined : -1)
    .filter(({ request }) => request.action?.begins !== true || request.action.ends !== undefined);
  if (sharesMemory && all.length <= POINTS_MAX) return all;
  const conflicting = calls.filter((call) => conflictsWith(call, other));
  const last = conflicting.at(-1);
  // Also pause at the last conflicting call if it is uncommitted, since other requests cannot see the write
  // yet.
  const open = conflicting.filter(({ transaction: id }) => id !== null && id === last?.transaction);
  const isUncommitted = open.some((call) => namesIn(call, "writes").length > 0);
  const points = conflicting.slice(0, isUncommitted ? undefined : -1);
  // Choose the pause points just before the first write, since those reads are the checks that the write
  // relies on.
  const firstWrite = points.findIndex(({ request }) => (request.access?.writes.length ?? 0) > 0);
  const from = Math.max(
    0,
    Math.min(points.length - POINTS_MAX, (firstWrite < 0 ? points.length : firstWrite) - POINTS_MAX + 2),
  );
  return points.slice(from, from + POINTS_MAX);
}

/**
 * Timings that test one request alone: many copies at once, and delays that let a background worker overtake
 * its commit.
 */
function ordersAlone(profile: Profile): Overlap[] {
  const { calls, answer } = profile;
  const isWrite = ({ request }: LiveCall): boolean =>
    request.action?.ends !== undefined || (request.access?.writes.length ?? 0) > 0;
  const handovers = calls.filter(
    (call, at) =>
      isWrite(call) &&
      holdKindOf(call) !== null &&
      calls.slice(at + 1).some((later) => isWrite(later) && later.connection !== call.connection),
  );
  const delays = handovers
    .slice(0, POINTS_MAX)
    .map((call): Overlap => ({ kind: "delay", at: pointOf(profile, call, DELAY_MS) }));
  const needsTwoConnections =
    new Set(calls.map(({ connection }) => connection)).size > 1 ||
    calls.some(({ transaction }) => transaction !== null);
  return needsTwoConnections && BURST * answer.tookMs <= BURST_MS_MAX
    ? [...delays, { kind: "burst", count: BURST }]
    : delays;
}

function pointOf({ calls }: Profile, call: LiveCall, holdMs: number): HoldPoint {
  const kind = holdKindOf(call) as string;
  return { kind, nth: calls.filter((each) => holdKindOf(each) === kind).indexOf(call), holdMs };
}
