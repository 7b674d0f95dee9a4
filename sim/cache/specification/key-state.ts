/**
 * The sequential specification of the cache: the state of one key, and what each command may return and
 * change in that state.
 */
import type { Operation } from "../../engine/contract/history.ts";
import type { KeyCommand, Ttl, UpdateAttempt } from "../../engine/contract/key-command.ts";

/** A command that takes effect atomically at some moment between `fromUs` and `untilUs`. */
export interface KeyCall<Command = KeyCommand> {
  readonly operation: Operation;
  readonly command: Command;
  readonly fromUs: number;
  /** The latest time at which the call takes effect. `Infinity` means at any later time, or never. */
  readonly untilUs: number;
  /** The latest time at which the cache can have started counting the command's TTL. */
  readonly startedByUs: number;
}

/** Facts about a key that come from the rest of the run. */
export interface KeyContext {
  /** How early a value may expire because of clock skew. */
  readonly allowanceUs: number;
  /** How long after its TTL a value may still be served, because clocks were wrong. */
  readonly lateUs: number;
  /**
   * Whether an expired value must stay missing once a client has missed it. With clock skew or touches, it
   * can reappear.
   */
  readonly isExpiryFinal: boolean;
  /**
   * Whether loads are ordered against other nodes' writes. False for a policy that does not implement `fill`.
   */
  readonly ordersLoads: boolean;
  /**
   * The value of each version, and when a client first received it. Empty if no compareAndSet needs versions.
   */
  readonly versions: ReadonlyMap<string, { readonly value: string; readonly seenUs: number }>;
  /** Whether a value's text is also used as its version, until a `touch` changes the value's TTL. */
  readonly areValuesVersions: boolean;
  /** Returns the time of the key's first eviction at or after `us`, or `Infinity`. */
  evictionAfter(us: number): number;
  overlapsTagDeletion(call: KeyCall, tags: readonly string[]): boolean;
  /** Returns the earliest expiry time requested by this touch or by any touch that overlaps it. */
  touchedUntilUs(touch: KeyCall): number;
}

interface Entry {
  readonly value: string;
  /** The value's version, or null until a client has seen it. */
  readonly version: string | null;
  readonly tags: readonly string[];
  /** The start time of the call that wrote the value. */
  readonly writtenUs: number;
  /** The earliest time at which the value may expire. `expiresByUs` is the latest. */
  readonly expiresFromUs: number;
  readonly expiresByUs: number;
  readonly staleUs: number;
  readonly isLoaded: boolean;
  /** Whether a client has missed the value, after which no client may find it again. */
  readonly isGone: boolean;
  /**
   * Whether one of the value's tags was deleted. Listings can still find it. So can `touch` and a
   * `compareAndSet` with its version, if they overlap the deletion or the policy does not report tags.
   */
  readonly isInvalidated: boolean;
}

export interface KeyState {
  readonly entry: Entry | null;
  /**
   * The latest start time of any applied write or delete. A loader that started before this time has an
   * outdated value.
   */
  readonly changedUs: number;
  /** For each deleted tag, the latest start time of its deletions. */
  readonly deletedTags: readonly (readonly [tag: string, us: number])[];
}

export const EMPTY: KeyState = { entry: null, changedUs: -1, deletedTags: [] };

/** The tolerance for clocks and TTLs, which are rounded to milliseconds. */
const ROUNDING_US = 1000;

type Command<Type> = Extract<KeyCommand, { type: Type }>;
type States = readonly KeyState[];

/**
 * Returns the states that can follow a call. The list is empty if the call's result is impossible in this
 * state.
 */
export function nextStates(state: KeyState, call: KeyCall, context: KeyContext): States {
  const { command } = call;
  const { entry } = state;
  switch (command.type) {
    case "read":
      return read(state, call, context, command);
    case "exists":
      return isLive(entry, call) && hasLeft(entry, call, command.remainingMs) ? [state] : [];
    case "list":
      return (command.isListed ? isStored(entry, call) : miss(state, call, context).length > 0)
        ? [state]
        : [];
    case "set":
      return withTags(write(state, call, context, command), call, context, command.tags);
    case "delete":
      return [changed(state, call, null)];
    case "deleteTag":
      return [deleteTag(state, call, command.tag)];
    case "touch":
      return command.isTouched === false ? miss(state, call, context) : touch(state, call, context, command);
    case "compareAndSet":
      return compareAndSet(state, call, context, command);
    case "update":
      return command.attempts.flatMap((attempt) => update(state, call, context, attempt));
    case "increment":
      return increment(state, call, context, command);
    case "load":
      return load(state, call, context, command);
    case "lock":
      // A lock does not affect the value with the same name. Locks are checked in `lock-rules.ts`.
      return [state];
  }
}

function isStored(entry: Entry | null, { operation }: KeyCall): entry is Entry {
  return entry !== null && !entry.isGone && operation.callUs <= entry.expiresByUs + entry.staleUs;
}

function isLive(entry: Entry | null, { operation }: KeyCall): entry is Entry {
  return entry !== null && !entry.isGone && !entry.isInvalidated && operation.callUs <= entry.expiresByUs;
}

function hasLeft(entry: Entry, { fromUs, untilUs }: KeyCall, remainingMs: number | undefined): boolean {
  if (remainingMs === undefined) return true;
  const leftUs = remainingMs * 1000;
  return (
    fromUs + leftUs <= entry.expiresByUs + ROUNDING_US &&
    untilUs + leftUs >= entry.expiresFromUs - ROUNDING_US
  );
}

/**
 * Returns the states after a miss. Only expiry or eviction can explain missing a stored value, and neither
 * reveals an older value.
 */
function miss(state: KeyState, { untilUs }: KeyCall, context: KeyContext): States {
  const { entry } = state;
  if (entry === null || entry.isInvalidated) return [state];
  const hasPassed = (us: number): boolean => us <= untilUs && us < Infinity;
  const hasExpired = hasPassed(entry.expiresFromUs);
  if (!hasExpired && !hasPassed(context.evictionAfter(entry.writtenUs))) return [];
  const isFinal = !hasExpired || (context.isExpiryFinal && entry.staleUs === 0);
  return [isFinal && !entry.isGone ? amended(state, { isGone: true }) : state];
}

function read(
  state: KeyState,
  call: KeyCall,
  context: KeyContext,
  result: Omit<Command<"read">, "type">,
): States {
  const { found, version = null, remainingMs, isStale = false } = result;
  const { entry } = state;
  if (found === null) return miss(state, call, context);
  if (entry?.value !== found || entry.isInvalidated || !hasLeft(entry, call, remainingMs)) return [];
  const isInTime = isStale
    ? isStored(entry, call) && entry.expiresFromUs <= call.untilUs
    : isLive(entry, call);
  if (!isInTime) return [];
  const isNews = version !== null && entry.version === null && context.versions.size > 0;
  return [isNews ? amended(state, { version }) : state];
}

function amended(state: KeyState, fields: Partial<Entry>): KeyState {
  return { ...state, entry: state.entry && { ...state.entry, ...fields } };
}

function changed({ changedUs, deletedTags }: KeyState, { fromUs }: KeyCall, entry: Entry | null): KeyState {
  return { entry, changedUs: Math.max(changedUs, fromUs), deletedTags };
}

function write(
  state: KeyState,
  call: KeyCall,
  context: KeyContext,
  { value, ttl }: { readonly value: string | null; readonly ttl: Ttl },
): KeyState {
  if (value === null) return changed(state, call, null);
  return changed(state, call, {
    value,
    version: context.areValuesVersions ? value : null,
    tags: [],
    writtenUs: call.fromUs,
    expiresFromUs: call.fromUs + Math.floor(ttl.minMs * 1000) - context.allowanceUs,
    expiresByUs: call.startedByUs + Math.ceil(ttl.maxMs * 1000) + context.lateUs,
    staleUs: (ttl.staleMs ?? 0) * 1000,
    isLoaded: false,
    isGone: false,
    isInvalidated: false,
  });
}

/**
 * Tags the new value. If the write overlaps a deletion of one of its tags, the value may already be invalid.
 */
function withTags(state: KeyState, call: KeyCall, context: KeyContext, tags: readonly string[] = []): States {
  if (tags.length === 0) return [state];
  const tagged = amended(state, { tags });
  return context.overlapsTagDeletion(call, tags)
    ? [tagged, amended(tagged, { isInvalidated: true })]
    : [tagged];
}

function deleteTag(state: KeyState, { fromUs }: KeyCall, tag: string): KeyState {
  const times = new Map(state.deletedTags);
  const next = { ...state, deletedTags: [...times.set(tag, Math.max(fromUs, times.get(tag) ?? fromUs))] };
  return state.entry?.tags.includes(tag) === true ? amended(next, { isInvalidated: true }) : next;
}

function touch(state: KeyState, call: KeyCall, context: KeyContext, { ttlMs }: Command<"touch">): States {
  const { entry } = state;
  if (!isStored(entry, call)) return [];
  const { expiresFromUs, expiresByUs, staleUs } = entry;
  // The new expiry is guaranteed only if the value cannot have expired during the touch. Otherwise a load may
  // miss it and replace it.
  const sureUs =
    call.untilUs <= expiresFromUs ? context.touchedUntilUs(call) - context.allowanceUs : -Infinity;
  return [
    amended(state, {
      version: null,
      expiresFromUs: Math.max(expiresFromUs, sureUs - staleUs),
      expiresByUs: Math.max(
        expiresByUs,
        call.startedByUs + Math.ceil(ttlMs * 1000) + context.lateUs - staleUs,
      ),
    }),
  ];
}

function compareAndSet(
  state: KeyState,
  call: KeyCall,
  context: KeyContext,
  command: Command<"compareAndSet">,
): States {
  const { expected, isSet, found = null, version = null } = command;
  const { entry } = state;
  if (isSet === false) {
    const hasMatched =
      found === null
        ? expected === null
        : expected !== null && (expected === version || expected === entry?.version);
    return hasMatched ? [] : read(state, call, context, { found, version });
  }
  const matches =
    expected === null
      ? miss(state, call, context).length > 0
      : isStored(entry, call) && mayHaveVersion(entry, expected, context);
  if (!matches) return [];
  const written = write(state, call, context, command);
  return [version === null ? written : amended(written, { version })];
}

/**
 * Whether the entry can have this version. A version identifies one write, so a later write of the same value
 * has a different one.
 */
function mayHaveVersion(entry: Entry, version: string, { versions }: KeyContext): boolean {
  if (entry.version !== null && entry.version !== version) return false;
  const known = versions.get(version);
  return known === undefined || (known.value === entry.value && entry.writtenUs <= known.seenUs);
}

function update(state: KeyState, call: KeyCall, context: KeyContext, attempt: UpdateAttempt): States {
  const { found, next, isDiscarded = false } = attempt;
  const states = isDiscarded ? [] : read(state, call, context, attempt);
  if (next === undefined || states.length === 0) return states;
  const written = write(state, call, context, next);
  if (found === null || state.entry === null) return [written];
  const { tags, expiresFromUs, expiresByUs, staleUs } = state.entry;
  return [
    amended(written, next.ttl.isKept === true ? { tags, expiresFromUs, expiresByUs, staleUs } : { tags }),
  ];
}

function increment(
  state: KeyState,
  call: KeyCall,
  context: KeyContext,
  { by, ttl, sum }: Command<"increment">,
): States {
  return (state.entry === null ? [null] : [state.entry.value, null]).flatMap((found) => {
    const result = Number(found ?? 0) + by;
    if (result !== (sum ?? result) || Number.isNaN(result)) return [];
    const value = String(result);
    const isUnchanged = value === found && ttl.isKept === true;
    return update(state, call, context, isUnchanged ? { found } : { found, next: { value, ttl } });
  });
}

/** Stores a loader's result. It may replace another load's value, but must never undo a write or delete. */
function load(state: KeyState, call: KeyCall, context: KeyContext, command: Command<"load">): States {
  const { loader, tags = [] } = command;
  const { entry, changedUs, deletedTags } = state;
  const isVacant =
    entry?.isLoaded === true || miss(state, { ...call, untilUs: loader.fromUs }, context).length > 0;
  if (context.ordersLoads && (changedUs > loader.fromUs || !isVacant)) return [];
  const isInvalidated = deletedTags.some(([tag, us]) => us > loader.fromUs && tags.includes(tag));
  const loaded = amended(
    { ...write(state, call, context, command), changedUs },
    { isLoaded: true, isInvalidated },
  );
  return withTags(loaded, call, context, tags);
}
