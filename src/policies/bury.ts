import { type CacheRecord, isNewer } from "../base/record.ts";
import { compareMaybeVersions, type Version } from "../base/version.ts";
import type { Operation } from "../replication/operation.ts";
import { isMissOf, type Revisions } from "../replication/quorum/revisions.ts";
import type { Store } from "../storage/store/store.ts";
import type { PolicyNode } from "./policy.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";

/**
 * Whether the record's value has expired or was evicted on this node. Other nodes may still serve it, if
 * their clock is behind or they have not evicted it.
 */
export function isExpiredOrEvicted({ store, ttl }: PolicyKit, record: CacheRecord | null): boolean {
  if (record === null) return false;
  return record.value === null ? store.isStub(record) : !ttl.isServable(record, ttl.nowMs());
}

/**
 * If a read found a record whose value was evicted, returns the tombstone to commit before reporting a miss.
 * Otherwise returns null.
 */
export function tombstoneForMiss(
  store: Store,
  revisions: Revisions,
  { key, number, startedMs }: Pick<Operation, "key" | "number" | "startedMs">,
  found: CacheRecord,
): CacheRecord | null {
  if (!store.isStub(found)) return null;
  const version = revisions.after(found.version, "miss");
  const tombstone = { key, version, value: null, expireAtMs: startedMs, operation: number };
  return isNewer(tombstone, found) ? tombstone : null;
}

/**
 * Implements `PolicyNode.bury`, which replaces an expired or evicted value by a tombstone, for a policy
 * without atomic updates. It reads the key, and then stores a tombstone that any newer write or load
 * replaces. Two nodes that read at the same time may both succeed.
 */
export function buryByFill(
  get: PolicyNode["get"],
  fill: (operation: Operation, value: null, ttlMs: number, seen: Version) => Promise<boolean>,
): NonNullable<PolicyNode["bury"]> {
  return async (operation, { version }) => {
    const isGone =
      (await get(operation)) === null &&
      (compareMaybeVersions(operation.seen, version) === 0 || isMissOf(operation.seen, version));
    return isGone && fill(operation, null, 0, version);
  };
}
