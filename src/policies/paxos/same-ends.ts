/**
 * When a value ends that nodes change while it keeps its time, where each move of a record makes its end earlier.
 *
 * Whoever proposes a change says which version the new record ends with. That stays true whatever becomes of the proposal. So a replica
 * remembers which versions end together, also those that it refused, and the latest end that it received for any of them: none is too late.
 * Where several nodes change a value at the same moment, a replica often misses the version before, and would have to take the end
 * that was under way.
 */
import type { CacheRecord } from "../../base/record.ts";
import { compareVersions, type Version } from "../../base/version.ts";
import { LastKeys } from "./last-keys.ts";

interface SameEnd {
  /** The latest first. */
  readonly versions: readonly Version[];
  readonly expireAtMs: number;
}

export interface SameEnds {
  /**
   * The record with the latest end that is known for it.
   * @param endOf the version with which it ends
   */
  withBestEnd(record: CacheRecord, held: CacheRecord | undefined, endOf: Version): CacheRecord;
}

const KEYS_MAX = 4096;
/** More than are proposed at the same moment. */
const VERSIONS_MAX = 16;

export function createSameEnds(): SameEnds {
  const ends = new LastKeys<SameEnd>(KEYS_MAX);
  return {
    withBestEnd(record, held, endOf) {
      const { key, version } = record;
      const known = ends.take(key);
      const isKnown =
        known !== undefined && (includes(known.versions, endOf) || includes(known.versions, version));
      const before = isKnown
        ? known.versions.filter((each) => !isSame(each, version) && !isSame(each, endOf))
        : [];
      const versions = [version, endOf, ...before].slice(0, VERSIONS_MAX);
      const expireAtMs = Math.max(
        record.expireAtMs,
        isKnown ? known.expireAtMs : record.expireAtMs,
        held !== undefined && includes(versions, held.version) ? held.expireAtMs : record.expireAtMs,
      );
      ends.put(key, { versions, expireAtMs });
      return expireAtMs === record.expireAtMs ? record : { ...record, expireAtMs };
    },
  };
}

function isSame(a: Version, b: Version): boolean {
  return compareVersions(a, b) === 0;
}

function includes(versions: readonly Version[], version: Version): boolean {
  return versions.some((each) => isSame(each, version));
}
