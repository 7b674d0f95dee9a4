/**
 * Preserves a value's expiry time across changes that keep its TTL. With relative TTLs, a record loses a
 * little of its lifetime each time it is sent to another node. So a proposer names the earlier version whose
 * expiry time the new record shares, which stays true even if the proposal fails. A replica remembers each
 * group of versions that share an expiry time, including rejected ones, and the latest expiry time received
 * for the group, which never exceeds the true one. Under contention a replica often misses the previous
 * version, and would otherwise have to use the shortened time.
 */
import type { CacheRecord } from "../../base/record.ts";
import { compareVersions, type Version } from "../../base/version.ts";
import { LastKeys } from "./last-keys.ts";

interface SameEnd {
  readonly versions: readonly Version[];
  readonly expireAtMs: number;
}

export interface SameEnds {
  /**
   * Returns the record with the latest expiry time known for it.
   * @param endOf the version whose expiry time the record shares
   */
  withBestEnd(record: CacheRecord, held: CacheRecord | undefined, endOf: Version): CacheRecord;
}

const KEYS_MAX = 4096;
/**
 * How many versions with the same expiry time are remembered for each key. This is more than are proposed
 * concurrently.
 */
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
