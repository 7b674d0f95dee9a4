import type { Clock } from "@phyxius/clock";
import { type Hooks, sizeOf } from "../../base/hooks.ts";
import type { CacheRecord } from "../../base/record.ts";
import { compareVersions, type Version } from "../../base/version.ts";
import { LastKeys } from "./last-keys.ts";
import { nextBallot } from "./promises.ts";

/**
 * What was decided on last by a ballot of this node: from there it may go on with the next one, without preparing it. Others may
 * have come since; then they are notified of by whoever refuses.
 */
export interface OwnRecords {
  put(record: CacheRecord): void;
  /** The next ballot and what it starts from, once; null where this node does not know, or knows of somebody else. */
  take(key: string): Next | null;
  clear(): void;
}

export interface Next {
  readonly ballot: Version;
  readonly record: CacheRecord;
  /** Nobody has said that it is still the newest. */
  readonly isDecided: boolean;
}

/** Wall clocks are corrected by so little all the time. */
const STEP_BACK_MS = 10;

/**
 * @param lowest a counter below which ballots are refused, as far as this node knows
 * @param held what this node's own store has
 */
export function createOwnRecords(
  clock: Clock,
  lowest: (key: string) => number,
  held: (key: string) => CacheRecord | undefined,
  hooks: Pick<Hooks, "sizes" | "holds"> = {},
): OwnRecords {
  /** Of keys that this node does not own: it holds their records for nothing else. */
  const records = new LastKeys<CacheRecord>(sizeOf(hooks, "ownRecords"));
  /** Of keys that it owns, whose records are in its store anyway. */
  const versions = new LastKeys<Version>(sizeOf(hooks, "ownVersions"));
  /** Longer values are not remembered for so little. */
  const charactersMax = sizeOf(hooks, "ownCharacters");
  hooks.holds?.("values of others that are too long to remember", () =>
    records.countOf(({ value }) => value !== null && value.length > charactersMax),
  );
  hooks.holds?.("keys too many to remember", () => records.countOver() + versions.countOver());
  /** How far the wall clock was ahead of the monotonic one at most. */
  let wallLeadMs = Number.NEGATIVE_INFINITY;

  function clear(): void {
    records.clear();
    versions.clear();
  }

  /** Where the wall was set back values end earlier than they say, and their replicas know when. */
  function heedClock(): void {
    const { wallMs, monoMs } = clock.now();
    const leadMs = wallMs - monoMs;
    if (leadMs < wallLeadMs - STEP_BACK_MS) {
      clear();
      wallLeadMs = leadMs;
    } else if (leadMs > wallLeadMs) wallLeadMs = leadMs;
  }

  /** The record in the store, if it is still of that version. */
  function heldAs(key: string, version: Version): CacheRecord | undefined {
    const record = held(key);
    return record !== undefined && compareVersions(record.version, version) === 0 ? record : undefined;
  }

  function decided(key: string): CacheRecord | undefined {
    const version = versions.take(key);
    const record = records.take(key);
    return version === undefined ? record : heldAs(key, version);
  }

  return {
    put(record) {
      heedClock();
      const { key, value, version } = record;
      if (heldAs(key, version) !== undefined) versions.put(key, version);
      else if ((value?.length ?? 0) <= charactersMax) records.put(key, record);
    },
    take(key) {
      heedClock();
      const record = decided(key);
      if (record === undefined) return null;
      const ballot = nextBallot(record.version);
      return lowest(key) > ballot.counter ? null : { ballot, record, isDecided: false };
    },
    clear,
  };
}
