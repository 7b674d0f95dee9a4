/** The operations of the cache as functions of a key's record, for the policies that agree on each change. */
import type { HitSource } from "../../base/observe/events.ts";
import { lastChange, writeIn } from "../../base/record-changes.ts";
import type { CacheRecord } from "../../base/record.ts";
import { compareVersions, formatVersion, type Version } from "../../base/version.ts";
import type { Operation, PendingOperation } from "../../replication/operation.ts";
import { isStale, isValue } from "../../storage/store/stored-value.ts";
import type { TtlClock } from "../../storage/ttl/ttl-clock.ts";
import type { ChangeValue, Found, PolicySwap } from "../policy.ts";

type Content = Pick<CacheRecord, "value" | "expireAtMs">;

/** What is to be there instead, if anything, and the client's result in that case. */
export interface Change<Result> {
  readonly next:
    | (Pick<CacheRecord, "value" | "expireAtMs"> & {
        /** Whose write it is, if it was not asked for by the operation that makes the change. */
        readonly operation?: number;
      })
    | null;
  /** What is there instead ends when what was held would have. */
  readonly keepsEnd?: boolean;
  /** It is the value that was held, with more time. */
  readonly isTouch?: boolean;
  readonly result: Result;
}

/**
 * Decides on a change. It may be asked again, about something else, and only the last answer counts.
 * @param version that of the change, if it is made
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
      const version = there === null ? null : lastChange(there);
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

  /** Only when it is made, a write says when it ends: meanwhile the clock may have been set back. */
  function ending(operation: PendingOperation, value: string, ttlMs: number): Content {
    return { value, expireAtMs: ttl.endMs(operation, ttlMs) };
  }

  function swap(
    held: CacheRecord | null,
    expected: string | null,
    next: () => Content,
    version: Version,
  ): { readonly next: Content | null; readonly result: PolicySwap } {
    const there = isLive(held) ? held : null;
    const found = there === null ? null : formatVersion(lastChange(there));
    // Whoever has looked found nothing if the value is stale.
    const isNothing = there === null || isStale(there, ttl.remainingMs(there));
    if (found === expected || (expected === null && isNothing)) {
      return { next: next(), result: { isSet: true, version: formatVersion(version), value: null } };
    }
    const present = isNothing ? { version: null, value: null } : { version: found, value: there.value };
    return { next: null, result: { isSet: false, ...present } };
  }

  function filled(operation: Operation, value: string, ttlMs: number, seen: Version | null): Decide<boolean> {
    return (held) => {
      const last = held === null ? null : lastChange(held);
      // A touch that came meanwhile has left the value that was met.
      const isMet = last === null || (seen !== null && compareVersions(writeIn(last), seen) <= 0);
      // A replica may still hold what the others had forgotten when they were asked.
      const isForgotten = seen === null && last !== null && last.counter <= operation.forgotten;
      if (!isMet && !isForgotten) return { next: null, result: false };
      return { next: ending(operation, value, ttlMs), result: true };
    };
  }

  function touched(operation: Operation, ttlMs: number): Decide<boolean> {
    return (held) => {
      if (!isLive(held)) return { next: null, result: false };
      const expireAtMs = Math.max(held.expireAtMs, ttl.endMs(operation, ttlMs));
      const keepsEnd = expireAtMs === held.expireAtMs;
      return { next: { value: held.value, expireAtMs }, keepsEnd, isTouch: true, result: true };
    };
  }

  /** As a touch, it does not outdate what is being loaded in place of the value. */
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
    return (held, version) => swap(held, expected, next, version);
  }

  return { isLive, ending, updated, swapped, filled, touched, buried };
}

export function foundIn(record: CacheRecord, source: HitSource): Found {
  const { version, expireAtMs } = record;
  const change = formatVersion(lastChange(record));
  return { value: record.value as string, source, version: change, heldAs: version, expireAtMs };
}
