/** The operations of the cache as functions of a key's record, for the policies that agree on each change. */
import type { HitSource } from "../../base/observe/events.ts";
import { isGenerationKey } from "../../base/key-names.ts";
import { ballotOf, lastChange, writeIn } from "../../base/record-changes.ts";
import type { CacheRecord } from "../../base/record.ts";
import { compareMaybeVersions, compareVersions, formatVersion, type Version } from "../../base/version.ts";
import type { Operation, PendingOperation } from "../../replication/operation.ts";
import { hasTags, isStale, isValue } from "../../storage/store/stored-value.ts";
import type { TtlClock } from "../../storage/ttl/ttl-clock.ts";
import type { ChangeValue, Found, PolicySwap } from "../policy.ts";

type ValueAndExpiry = Pick<CacheRecord, "value" | "expireAtMs">;

type Ending = (operation: PendingOperation, value: string, ttlMs: number) => ValueAndExpiry;

/** The key's new content (null for no change), and the client's result if the change is applied. */
export interface Change<Result> {
  readonly next:
    | (Pick<CacheRecord, "value" | "expireAtMs"> & {
        /** The number of the operation that requested the write, if another operation carries it out. */
        readonly operation?: number;
      })
    | null;
  /** True if the new content keeps the expiry time of the current record. */
  readonly keepsEnd?: boolean;
  /** True if the value stays the same and only its expiry time changes. */
  readonly isTouch?: boolean;
  readonly result: Result;
  /** For a result that names the change's version: builds it with the version that was really stored. */
  readonly resultAt?: (version: Version) => Result;
}

/**
 * Computes a change from the current record. It may be called again with another record, and only the last
 * result counts.
 * @param version a version above those of all decided changes. The stored one may differ: see `resultAt`
 */
export type Decide<Result> = (held: CacheRecord | null, version: Version) => Change<Result>;

export function createChanges(ttl: TtlClock) {
  function isLive(record: CacheRecord | null): record is CacheRecord & { readonly value: string } {
    return record !== null && isValue(record.value) && ttl.isServable(record, ttl.nowMs());
  }

  function updated<Result>(operation: PendingOperation, change: ChangeValue<Result>): Decide<Result> {
    return (held, { counter }) => {
      const there = isLive(held) && !isStale(held, ttl.remainingMs(held)) ? held : null;
      const leftMs = there === null ? 0 : ttl.remainingMs(there);
      const version = held === null ? null : lastChange(held);
      const { value, ttlMs, keepsEnd, result } = change(
        there?.value ?? null,
        counter,
        leftMs,
        version,
        there?.expireAtMs,
      );
      if (value === undefined) return { next: null, result };
      if (value === null) return { next: { value, expireAtMs: operation.startedMs }, result };
      if (!keepsEnd || there === null) return { next: ending(operation, value, ttlMs), result };
      return { next: { value, expireAtMs: there.expireAtMs }, keepsEnd, result };
    };
  }

  /**
   * Pairs the value with its expiry time. Call this only when the write is applied, because the clock may
   * have been set back since the operation began.
   */
  function ending(operation: PendingOperation, value: string, ttlMs: number): ValueAndExpiry {
    return { value, expireAtMs: ttl.endMs(operation, ttlMs) };
  }

  function swap(
    { stopsAtTags }: Operation,
    held: CacheRecord | null,
    expected: string | null,
    next: () => ValueAndExpiry,
    version: Version,
  ): Change<PolicySwap> {
    const there = isLive(held) ? held : null;
    const found = there === null ? null : formatVersion(lastChange(there));
    if (stopsAtTags === true && there !== null && found === expected && hasTags(there.value))
      return { next: null, result: { isSet: false, version: found, value: there.value } };
    // A get reports a stale value as a miss, so a swap treats it as absent too.
    const isNothing = there === null || isStale(there, ttl.remainingMs(there));
    if (found === expected || (expected === null && isNothing)) {
      return { next: next(), result: swappedAt(version), resultAt: swappedAt };
    }
    const present = isNothing ? { version: null, value: null } : { version: found, value: there.value };
    return { next: null, result: { isSet: false, ...present } };
  }

  function touched(operation: Operation, ttlMs: number): Decide<boolean> {
    return (held) => {
      if (!isLive(held)) return { next: null, result: false };
      operation.touched = held.value;
      const expireAtMs = Math.max(held.expireAtMs, ttl.endMs(operation, ttlMs));
      const keepsEnd = expireAtMs === held.expireAtMs;
      return { next: { value: held.value, expireAtMs }, keepsEnd, isTouch: true, result: true };
    };
  }

  /**
   * Replaces an expired or evicted value with a tombstone. The change is marked as a TTL change (`isTouch`)
   * instead of a write, so that it does not invalidate a load in progress.
   */
  function buried(operation: Operation, lost: CacheRecord): Decide<boolean> {
    return (held) => {
      const isSame = held !== null && compareVersions(lastChange(held), lastChange(lost)) === 0;
      if (!isSame || isLive(held)) return { next: null, result: false };
      return { next: { value: null, expireAtMs: operation.startedMs }, isTouch: true, result: true };
    };
  }

  function swapped(
    operation: Operation,
    expected: string | null,
    value: string,
    ttlMs: number,
  ): Decide<PolicySwap> {
    const next = () => ending(operation, value, ttlMs);
    return (held, version) => swap(operation, held, expected, next, version);
  }

  return { isLive, ending, updated, swapped, filled: filled.bind(null, ending), touched, buried };
}

function filled(
  ending: Ending,
  operation: PendingOperation,
  value: string,
  ttlMs: number,
  seen: Version | null,
): Decide<boolean> {
  if (isGenerationKey(operation.key)) return restated(ending, operation, value, ttlMs, seen);
  return (held) => {
    const last = held === null ? null : lastChange(held);
    // Whether the key has had no write since the version that the loader saw. A TTL change during the load
    // does not count as a write.
    const isMet = last === null || (seen !== null && compareVersions(writeIn(last), seen) <= 0);
    // If the read before the load found no record, one replica may still hold an old record that the others
    // have garbage collected. Such a record does not count as a write during the load.
    const isForgotten = seen === null && last !== null && last.counter <= operation.forgotten;
    if (!isMet && !isForgotten) return { next: null, result: false };
    return { next: ending(operation, value, ttlMs), result: true };
  };
}

/**
 * A fill of a generation key changes its state, and keeps its generation: see `generation-record.ts`. It
 * fails after any other change.
 */
function restated(
  ending: Ending,
  operation: PendingOperation,
  value: string,
  ttlMs: number,
  seen: Version | null,
): Decide<boolean> {
  return (held) => {
    if (held === null || compareMaybeVersions(ballotOf(held), seen) !== 0)
      return { next: null, result: false };
    return { next: ending(operation, value, ttlMs), isTouch: true, result: true };
  };
}

function swappedAt(version: Version): PolicySwap {
  return { isSet: true, version: formatVersion(version), value: null };
}

export function foundIn(record: CacheRecord, source: HitSource): Found {
  const { version, expireAtMs } = record;
  const change = formatVersion(lastChange(record));
  return { value: record.value as string, source, version: change, heldAs: version, expireAtMs };
}
