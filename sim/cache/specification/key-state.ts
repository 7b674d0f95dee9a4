/**
 * The sequential specification of the cache: the state of one key, and what each command may return and change in that state.
 * docs/cache/operations.md gives the same rules in prose.
 */
import type { Operation } from "../../engine/contract/history.ts";
import type { KeyCommand, Ttl, UpdateAttempt } from "../../engine/contract/key-command.ts";

/** A command that takes effect at one moment of its interval. */
export interface Step<Command = KeyCommand> {
  readonly operation: Operation;
  readonly command: Command;
  readonly fromUs: number;
  /** `Infinity` for a step that may take effect at any later time, or never. */
  readonly untilUs: number;
  /** The latest moment from which the cache can have counted the command's TTL. */
  readonly startedByUs: number;
}

/** What the rest of the run says about a key. */
export interface KeyContext {
  /** How much too early a value may expire because clocks differ. */
  readonly allowanceUs: number;
  /** Whether a value stays away once a client has missed it. With clock skew or touches, an expired value can be found again. */
  readonly isExpiryFinal: boolean;
  readonly isEvictionFinal: boolean;
  /** False for a policy without `fill`, which cannot order a load before the writes of other nodes. */
  readonly ordersLoads: boolean;
  /** The value of each version, and when a client first received it. Empty if no compareAndSet needs versions. */
  readonly versions: ReadonlyMap<string, { readonly value: string; readonly seenUs: number }>;
  /** True if each value also names its version, until it is touched. */
  readonly areValuesVersions: boolean;
  /** When a node first evicted the key at or after a time, or `Infinity`. */
  evictionAfter(us: number): number;
  /** Whether the deletion of one of these tags overlaps the step. */
  overlapsTagDeletion(step: Step, tags: readonly string[]): boolean;
  /** The earliest expiry time that this touch, or one that overlaps it, asks for. */
  touchedUntilUs(touch: Step): number;
}

interface Entry {
  readonly value: string;
  /** Null until a client has seen it. */
  readonly version: string | null;
  readonly tags: readonly string[];
  /** The start of the step that wrote it. */
  readonly writtenUs: number;
  /** The bounds of its expiry time. */
  readonly expiresFromUs: number;
  readonly expiresByUs: number;
  readonly staleUs: number;
  readonly isLoaded: boolean;
  /** A client has missed it, so nobody may find it again. */
  readonly isGone: boolean;
  /** One of its tags was deleted. Only `touch`, a listing and a `compareAndSet` with its version still find it. */
  readonly isInvalidated: boolean;
}

export interface KeyState {
  readonly entry: Entry | null;
  /** The latest start of a write or delete that has taken effect. A loader that began earlier has an outdated value. */
  readonly changedUs: number;
  /** The same for the deletions of each tag. */
  readonly deletedTags: readonly (readonly [tag: string, us: number])[];
}

export const EMPTY: KeyState = { entry: null, changedUs: -1, deletedTags: [] };

/** Clocks and TTLs are rounded to milliseconds. */
const ROUNDING_US = 1000;

type Command<Type> = Extract<KeyCommand, { type: Type }>;
type States = readonly KeyState[];

/** The states that can follow a step. There are none if its result is impossible in this state. */
export function nextStates(state: KeyState, step: Step, context: KeyContext): States {
  const { command } = step;
  const { entry } = state;
  switch (command.type) {
    case "read":
      return read(state, step, context, command);
    case "exists":
      return isLive(entry, step) && hasLeft(entry, step, command.remainingMs) ? [state] : [];
    case "list":
      return (command.isListed ? isStored(entry, step) : miss(state, step, context).length > 0)
        ? [state]
        : [];
    case "set":
      return withTags(write(state, step, context, command), step, context, command.tags);
    case "delete":
      return [changed(state, step, null)];
    case "deleteTag":
      return [deleteTag(state, step, command.tag)];
    case "touch":
      return command.isTouched === false ? miss(state, step, context) : touch(state, step, context, command);
    case "compareAndSet":
      return compareAndSet(state, step, context, command);
    case "update":
      return command.attempts.flatMap((attempt) => update(state, step, context, attempt));
    case "increment":
      return increment(state, step, context, command);
    case "load":
      return load(state, step, context, command);
    case "lock":
      // A lock has no effect on the value of the same name: see `lock-rules.ts`.
      return [state];
  }
}

function isStored(entry: Entry | null, { operation }: Step): entry is Entry {
  return entry !== null && !entry.isGone && operation.callUs <= entry.expiresByUs + entry.staleUs;
}

function isLive(entry: Entry | null, { operation }: Step): entry is Entry {
  return entry !== null && !entry.isGone && !entry.isInvalidated && operation.callUs <= entry.expiresByUs;
}

function hasLeft(entry: Entry, { fromUs, untilUs }: Step, remainingMs: number | undefined): boolean {
  if (remainingMs === undefined) return true;
  const leftUs = remainingMs * 1000;
  return (
    fromUs + leftUs <= entry.expiresByUs + ROUNDING_US &&
    untilUs + leftUs >= entry.expiresFromUs - ROUNDING_US
  );
}

/** Expiry and eviction are the only reasons to miss a stored value. Neither uncovers an older one. */
function miss(state: KeyState, { untilUs }: Step, context: KeyContext): States {
  const { entry } = state;
  if (entry === null || entry.isInvalidated) return [state];
  const hasPassed = (us: number): boolean => us <= untilUs && us < Infinity;
  const hasExpired = hasPassed(entry.expiresFromUs);
  if (!hasExpired && !hasPassed(context.evictionAfter(entry.writtenUs))) return [];
  const isFinal = context.isEvictionFinal && (!hasExpired || (context.isExpiryFinal && entry.staleUs === 0));
  return [isFinal && !entry.isGone ? amended(state, { isGone: true }) : state];
}

function read(
  state: KeyState,
  step: Step,
  context: KeyContext,
  result: Omit<Command<"read">, "type">,
): States {
  const { found, version = null, remainingMs, isStale = false } = result;
  const { entry } = state;
  if (found === null) return miss(state, step, context);
  if (entry?.value !== found || entry.isInvalidated || !hasLeft(entry, step, remainingMs)) return [];
  const isInTime = isStale
    ? isStored(entry, step) && entry.expiresFromUs <= step.untilUs
    : isLive(entry, step);
  if (!isInTime) return [];
  const isNews = version !== null && entry.version === null && context.versions.size > 0;
  return [isNews ? amended(state, { version }) : state];
}

function amended(state: KeyState, fields: Partial<Entry>): KeyState {
  return { ...state, entry: state.entry && { ...state.entry, ...fields } };
}

function changed({ changedUs, deletedTags }: KeyState, { fromUs }: Step, entry: Entry | null): KeyState {
  return { entry, changedUs: Math.max(changedUs, fromUs), deletedTags };
}

function write(
  state: KeyState,
  step: Step,
  context: KeyContext,
  { value, ttl }: { readonly value: string | null; readonly ttl: Ttl },
): KeyState {
  if (value === null) return changed(state, step, null);
  return changed(state, step, {
    value,
    version: context.areValuesVersions ? value : null,
    tags: [],
    writtenUs: step.fromUs,
    expiresFromUs: step.fromUs + Math.floor(ttl.minMs * 1000) - context.allowanceUs,
    expiresByUs: step.startedByUs + Math.ceil(ttl.maxMs * 1000),
    staleUs: (ttl.staleMs ?? 0) * 1000,
    isLoaded: false,
    isGone: false,
    isInvalidated: false,
  });
}

/** A write that overlaps the deletion of its tag may store a value that is invalid already. */
function withTags(state: KeyState, step: Step, context: KeyContext, tags: readonly string[] = []): States {
  if (tags.length === 0) return [state];
  const tagged = amended(state, { tags });
  return context.overlapsTagDeletion(step, tags)
    ? [tagged, amended(tagged, { isInvalidated: true })]
    : [tagged];
}

function deleteTag(state: KeyState, { fromUs }: Step, tag: string): KeyState {
  const times = new Map(state.deletedTags);
  const next = { ...state, deletedTags: [...times.set(tag, Math.max(fromUs, times.get(tag) ?? fromUs))] };
  return state.entry?.tags.includes(tag) === true ? amended(next, { isInvalidated: true }) : next;
}

function touch(state: KeyState, step: Step, context: KeyContext, { ttlMs }: Command<"touch">): States {
  const { entry } = state;
  if (!isStored(entry, step)) return [];
  const { expiresFromUs, expiresByUs, staleUs } = entry;
  // A value that may have expired during the touch can be missed, and then replaced by a load.
  const sureUs =
    step.untilUs <= expiresFromUs ? context.touchedUntilUs(step) - context.allowanceUs : -Infinity;
  return [
    amended(state, {
      version: null,
      expiresFromUs: Math.max(expiresFromUs, sureUs - staleUs),
      expiresByUs: Math.max(expiresByUs, step.startedByUs + Math.ceil(ttlMs * 1000) - staleUs),
    }),
  ];
}

function compareAndSet(
  state: KeyState,
  step: Step,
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
    return hasMatched ? [] : read(state, step, context, { found, version });
  }
  const matches =
    expected === null
      ? miss(state, step, context).length > 0
      : isStored(entry, step) && mayHaveVersion(entry, expected, context);
  if (!matches) return [];
  const written = write(state, step, context, command);
  return [version === null ? written : amended(written, { version })];
}

/** A version names one write, so a later write of the same value does not have it. */
function mayHaveVersion(entry: Entry, version: string, { versions }: KeyContext): boolean {
  if (entry.version !== null && entry.version !== version) return false;
  const known = versions.get(version);
  return known === undefined || (known.value === entry.value && entry.writtenUs <= known.seenUs);
}

function update(state: KeyState, step: Step, context: KeyContext, attempt: UpdateAttempt): States {
  const { found, next, isDiscarded = false } = attempt;
  const states = isDiscarded ? [] : read(state, step, context, attempt);
  if (next === undefined || states.length === 0) return states;
  const written = write(state, step, context, next);
  if (found === null || state.entry === null) return [written];
  const { tags, expiresFromUs, expiresByUs, staleUs } = state.entry;
  return [
    amended(written, next.ttl.isKept === true ? { tags, expiresFromUs, expiresByUs, staleUs } : { tags }),
  ];
}

function increment(
  state: KeyState,
  step: Step,
  context: KeyContext,
  { by, ttl, sum }: Command<"increment">,
): States {
  return (state.entry === null ? [null] : [state.entry.value, null]).flatMap((found) => {
    const result = Number(found ?? 0) + by;
    if (result !== (sum ?? result) || Number.isNaN(result)) return [];
    const value = String(result);
    const isUnchanged = value === found && ttl.isKept === true;
    return update(state, step, context, isUnchanged ? { found } : { found, next: { value, ttl } });
  });
}

/** Stores what a loader has returned. That may replace the value of another load, but never undoes a write or a delete. */
function load(state: KeyState, step: Step, context: KeyContext, command: Command<"load">): States {
  const { loader, tags = [] } = command;
  const { entry, changedUs, deletedTags } = state;
  const isVacant =
    entry?.isLoaded === true || miss(state, { ...step, untilUs: loader.fromUs }, context).length > 0;
  if (context.ordersLoads && (changedUs > loader.fromUs || !isVacant)) return [];
  const isInvalidated = deletedTags.some(([tag, us]) => us > loader.fromUs && tags.includes(tag));
  const loaded = amended(
    { ...write(state, step, context, command), changedUs },
    { isLoaded: true, isInvalidated },
  );
  return withTags(loaded, step, context, tags);
}
