/**
 * Searches for an order of one key's calls that respects real time and the specification. This is the
 * depth-first search of Wing and Gong with Lowe's memory of visited states (see `linearization.ts`). Four
 * rules keep it near linear, and none loses a legal order:
 *
 * 1. A read that fits the state, and changes nothing, is taken at once.
 * 2. A state is skipped if the search has been there with a subset of the optional calls used.
 * 3. Of identical optional calls, the earliest is used first.
 * 4. A value is not replaced while a remaining call needs it, unless another call can write it again in time.
 */
import { countBelow } from "../../engine/check/register/sorted-search.ts";
import { groupBy, memoized, pushTo } from "../../engine/kernel/collections.ts";
import { foundBy, possibleWrites } from "./commands.ts";
import { EMPTY, type KeyContext, type KeyState, nextStates, type KeyCall } from "./key-state.ts";

type Legality = "legal" | "illegal" | "undecided";

interface Position {
  readonly state: KeyState;
  /** All required calls before this index have been applied, except those in `skipped`. */
  readonly next: number;
  readonly skipped: readonly number[];
  /** A bit set of the optional calls that have been applied. */
  readonly used: bigint;
  /**
   * How many optional calls have just been applied in a row. A set or delete is not tried next, since it
   * would undo their effect.
   */
  readonly optionalInRow: number;
}

interface OptionalCall {
  readonly call: KeyCall;
  readonly fromUs: number;
  readonly bit: bigint;
  /** The bit in `used` of the optional call that must be applied before this one, or 0 if there is none. */
  readonly previous: bigint;
}

/**
 * The effort charged to a new position for each call that is ready there, since its time and memory grow with
 * that number.
 */
const EFFORT_PER_READY_CALL = 1 / 16;

interface Breadth {
  /** If true, each machine's calls are tried only in the order in which that machine completed them. */
  readonly isQueued: boolean;
  readonly optionalInRowMax: number;
  /** If true, a call without a response is not tried after a write that began once it had been given up. */
  readonly isPrompt?: boolean;
}

const COMPLETE: Breadth = { isQueued: false, optionalInRowMax: Infinity };

/**
 * Restricted searches, tried when a short complete search is undecided. Nodes usually execute a key's calls
 * in order, and calls without a response take effect soon or never, so these often find a legal order
 * quickly. They cannot prove that none exists.
 */
const NARROW: readonly Breadth[] = [
  { isQueued: true, optionalInRowMax: Infinity, isPrompt: true },
  { isQueued: true, optionalInRowMax: 2 },
  { isQueued: true, optionalInRowMax: Infinity },
  { isQueued: false, optionalInRowMax: 1 },
  { isQueued: false, optionalInRowMax: 2 },
];

/** @param effortMax roughly how many calls to try before giving up */
export function searchOrder(calls: readonly KeyCall[], context: KeyContext, effortMax: number): Legality {
  const quick = search(calls, context, COMPLETE, effortMax / 20);
  if (quick !== "undecided") return quick;
  if (NARROW.some((breadth) => search(calls, context, breadth, effortMax / 6) === "legal")) return "legal";
  return search(calls, context, COMPLETE, effortMax / 4);
}

function search(
  calls: readonly KeyCall[],
  context: KeyContext,
  breadth: Breadth,
  effortMax: number,
): Legality {
  const inOrder = calls.toSorted((a, b) => a.fromUs - b.fromUs);
  const required = inOrder.filter(({ untilUs }) => untilUs < Infinity);
  const optional = optionalCalls(inOrder, breadth);
  const losesNeededValue = createLookahead(required, optional, context);
  const isNew = createMemory();
  let effort = 0;

  function tryCall({ state, optionalInRow }: Position, call: KeyCall): readonly KeyState[] {
    effort++;
    const { type } = call.command;
    return optionalInRow > 0 && (type === "set" || type === "delete") ? [] : nextStates(state, call, context);
  }

  function* successors(position: Position): Generator<Position, undefined> {
    const { state, used, optionalInRow } = position;
    const { ready, next, limitUs } = readyCalls(required, position);
    const isPromising = (after: Position): boolean => !losesNeededValue(state, after) && isNew(after);
    const fits = (call: KeyCall): boolean => isRead(call) && tryCall(position, call).includes(state);
    const unread = ready.filter((index) => !fits(required[index] as KeyCall));
    if (unread.length < ready.length)
      return void (yield { state, next, skipped: unread, used, optionalInRow: 0 });
    for (const index of breadth.isQueued ? firstOfEachMachine(required, ready) : ready) {
      for (const after of tryCall(position, required[index] as KeyCall)) {
        effort += ready.length * EFFORT_PER_READY_CALL;
        const taken = {
          state: after,
          next,
          skipped: ready.filter((each) => each !== index),
          used,
          optionalInRow: 0,
        };
        if (isPromising(taken)) yield taken;
      }
    }
    if (optionalInRow >= breadth.optionalInRowMax) return undefined;
    // Mark all successors as visited before exploring any, so that longer paths to the same states are
    // skipped (rule 2 in the header).
    yield* optional
      .filter(({ fromUs, bit, previous }) => fromUs <= limitUs && (used & (bit | previous)) === previous)
      .filter(({ call }) => breadth.isPrompt !== true || state.changedUs <= call.operation.returnUs)
      .flatMap(({ call, bit }) =>
        tryCall(position, call).map((after) => ({
          ...position,
          state: after,
          used: used | bit,
          optionalInRow: optionalInRow + 1,
        })),
      )
      .filter(isPromising);
    return undefined;
  }

  if (required.length === 0) return "legal";
  const path = [successors({ state: EMPTY, next: 0, skipped: [], used: 0n, optionalInRow: 0 })];
  for (let choices = path.at(-1); choices !== undefined; choices = path.at(-1)) {
    if (effort > effortMax) return "undecided";
    const { value: position } = choices.next();
    if (position === undefined) path.pop();
    else if (position.next === required.length && position.skipped.length === 0) return "legal";
    else path.push(successors(position));
  }
  return "illegal";
}

export function isRead({ command }: KeyCall): boolean {
  return command.type === "touch" ? command.isTouched === false : possibleWrites(command).length === 0;
}

/** Returns the required calls that start before any remaining call ends, sorted by end time. */
function readyCalls(required: readonly KeyCall[], position: Position) {
  const endOf = (index: number): number => (required[index] as KeyCall).untilUs;
  const ready = [...position.skipped];
  let limitUs = ready[0] === undefined ? Infinity : endOf(ready[0]);
  let { next } = position;
  for (; next < required.length && (required[next] as KeyCall).fromUs <= limitUs; next++) {
    ready.push(next);
    limitUs = Math.min(limitUs, endOf(next));
  }
  if (ready.length > 1) ready.sort((a, b) => endOf(a) - endOf(b) || a - b);
  return { ready, next, limitUs };
}

function firstOfEachMachine(required: readonly KeyCall[], ready: readonly number[]): number[] {
  const queues = groupBy(ready, (index) => (required[index] as KeyCall).operation.machine);
  return Array.from(queues.values(), ([first]) => first);
}

/**
 * Groups the optional calls into chains that must be applied in order: identical calls or, in a queued
 * search, calls ended by one crash.
 */
function optionalCalls(calls: readonly KeyCall[], { isQueued }: Breadth): OptionalCall[] {
  const chains = groupBy(
    calls.filter(({ untilUs }) => untilUs === Infinity),
    ({ command, operation }) => JSON.stringify(isQueued ? [operation.machine, operation.returnUs] : command),
  );
  let bit = 1n;
  const all = [...chains.values()].flatMap((chain) => {
    const shared = isQueued ? null : representativeOf(chain);
    return chain.map((call, index) => {
      bit <<= 1n;
      return { call: shared ?? call, fromUs: call.fromUs, bit, previous: index === 0 ? 0n : bit >> 1n };
    });
  });
  return all.sort((a, b) => a.fromUs - b.fromUs);
}

/**
 * Returns one call that can replace any of these identical calls. Its TTL may start at any time between the
 * first call and the last response. That can only make the check accept more histories, and only if a write
 * was repeated with an unknown outcome each time.
 */
function representativeOf(identical: readonly KeyCall[]): KeyCall {
  return {
    ...(identical[0] as KeyCall),
    startedByUs: identical.reduce((us, each) => Math.max(us, each.startedByUs), 0),
  };
}

/**
 * Returns a function that records a search position. The function returns false if the search has already
 * reached the same state with a subset of these optional calls.
 */
function createMemory(): (position: Position) => boolean {
  const visited = new Map<string | undefined, Map<string, bigint[]>>();
  return ({ state: { entry, changedUs, deletedTags }, next, skipped, used }) => {
    // Values can be long, so they go in an outer map instead of the string key.
    const { value, ...fields } = entry ?? {};
    const name = JSON.stringify([next, skipped, changedUs, deletedTags, Object.values(fields)]);
    const ofValue = memoized(visited, value, () => new Map<string, bigint[]>());
    if (ofValue.get(name)?.some((other) => (other & used) === other) === true) return false;
    pushTo(ofValue, name, used);
    return true;
  };
}

/**
 * Implements rule 4 of this file's header. Without it, a read after n concurrent writes could take 2^n calls.
 */
function createLookahead(
  required: readonly KeyCall[],
  optional: readonly OptionalCall[],
  context: KeyContext,
): (before: KeyState, position: Position) => boolean {
  type Value = string | null | undefined;
  const readers = new Map<Value, number[]>();
  const writers = new Map<Value, number[]>();
  const optionalWriters = new Map<Value, OptionalCall[]>();
  /**
   * The earliest time at which a value can be missed without a removal, because of expiry, eviction or a tag
   * deletion.
   */
  let lossUs = context.evictionAfter(0);
  function valuesOf({ command, fromUs }: KeyCall): Value[] {
    return possibleWrites(command).map(({ value, ttl, tags = [] }) => {
      const lifeUs = tags.length > 0 ? 0 : Math.floor((ttl?.minMs ?? Infinity) * 1000);
      lossUs = Math.min(lossUs, fromUs + lifeUs - context.allowanceUs);
      return value;
    });
  }
  for (const [index, call] of required.entries()) {
    pushTo(readers, foundBy(call.command), index);
    for (const value of valuesOf(call)) pushTo(writers, value, index);
  }
  for (const each of optional) for (const value of valuesOf(each.call)) pushTo(optionalWriters, value, each);

  function firstLeft(indices: readonly number[] = [], { next, skipped }: Position): KeyCall | undefined {
    const index = skipped.find((each) => indices[countBelow(indices, each)] === each);
    return required[index ?? indices[countBelow(indices, next)] ?? required.length];
  }

  return (before, position) => {
    const value = before.entry?.value ?? null;
    if (value === (position.state.entry?.value ?? null)) return false;
    const reader = firstLeft(readers.get(value), position);
    if (reader === undefined || (value === null && lossUs <= reader.untilUs)) return false;
    const isInTime = (call?: Pick<KeyCall, "fromUs">): boolean =>
      call !== undefined && call.fromUs <= reader.untilUs;
    const canWrite = (written: Value): boolean =>
      isInTime(firstLeft(writers.get(written), position)) ||
      isInTime(optionalWriters.get(written)?.find(({ bit }) => (position.used & bit) === 0n));
    return !canWrite(value) && !canWrite(undefined);
  };
}
