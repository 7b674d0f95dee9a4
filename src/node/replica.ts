/** What the server needs to know of the records at its own node, for INFO and keyspace notifications. No part of the public API. */
import { UnavailableError } from "../base/errors.ts";
import { generationKeyOf, type NamedKey, namedKeyOf, prefixOf } from "../base/key-names.ts";
import { isLockKey } from "../base/lock-record.ts";
import type { CacheRecord } from "../base/record.ts";
import { lastChange } from "../base/record-changes.ts";
import { recordsOf } from "../base/state.ts";
import { compareVersions, formatVersion } from "../base/version.ts";
import type { KeyedParts } from "../operations/keyed-operations.ts";
import { majorityOf } from "../replication/membership/placement.ts";
import { isValue } from "../storage/store/stored-value.ts";
import { isEndless } from "../storage/ttl/forever.ts";
import type { Operations } from "../operations/operations.ts";
import type { OrderedBatch } from "../replication/operation.ts";
import type { CacheNode } from "./cache-node.ts";

export const REPLICA = Symbol("replica");

export interface KeyspaceSize {
  readonly keys: number;
  /** Those with a TTL. */
  readonly expiring: number;
  readonly meanTtlMs: number;
}

export interface Replica extends Pick<Operations, "atOnce" | "inBatch"> {
  readonly policy: string;
  /** Whether the policy can read and write a key in one step. */
  readonly canUpdate: boolean;
  /** See `PolicyNode.openBatch`. */
  openBatch(): OrderedBatch | null;
  /** See `PolicyNode.groupsLed`. */
  groupsLed(): number;
  /** Of keys and values, as `limits.bytesMax` counts them. */
  bytes(): number;
  /** O(1). Counts expired values until they are freed. Null without keys, and while they are counted anew. */
  sizeOf(namespace: string | undefined): Promise<KeyspaceSize | null>;
  /** Reports each value that this node loses to expiry or eviction, in the middle of that change. Returns how to end that. */
  onLoss(listener: (cause: "expired" | "evicted", record: CacheRecord) => void): () => void;
  /** The key, if this is the one replica that announces the loss of that value. */
  announces(record: CacheRecord): Promise<NamedKey | null>;
  /** Frees some expired values now, and returns whether there are more. */
  freeExpired(): boolean;
}

/** INFO must answer while the cluster does not. */
const GENERATION_MS_MAX = 200;
/** A node that finds an older expiry has been away, and may have missed a newer write. */
const ANNOUNCED_MS_MAX = 30_000;
/** Each of them may be published. */
const FREED_MAX = 128;

/** Null for an object that only imitates a cache. */
export function replicaOf(cache: object): Replica | null {
  return (cache as { readonly [REPLICA]?: () => Replica })[REPLICA]?.() ?? null;
}

export function createReplica(
  node: CacheNode,
  { generations, cleared }: Pick<KeyedParts, "generations" | "cleared">,
): Replica {
  const { self, state, counts, membership, store, ttl } = node;

  /** That of the present generation, or without a quorum that of the last one seen. */
  async function prefixFor(namespace: string | undefined): Promise<string> {
    if (namespace === undefined) return "";
    const group = generationKeyOf(namespace);
    const generation = await generations.now(group, GENERATION_MS_MAX, false).catch((error: unknown) => {
      if (error instanceof UnavailableError) return cleared.latestOf(group);
      throw error;
    });
    return prefixOf(namespace, generation === null ? "" : formatVersion(generation));
  }

  function causeOf(held: CacheRecord, next: CacheRecord): "expired" | "evicted" | null {
    if (isEndless(held.expireAtMs) || ttl.remainingMs(held) > 0) {
      return next.value === null && compareVersions(held.version, next.version) === 0 ? "evicted" : null;
    }
    const isAcceptedAgain = next.value !== null && compareVersions(lastChange(held), lastChange(next)) === 0;
    return isAcceptedAgain ? null : "expired";
  }

  return {
    policy: node.policyName,
    canUpdate: node.policy.update !== undefined,
    atOnce: node.operations.atOnce,
    inBatch: node.operations.inBatch,
    // A near copy would answer before the commands ahead of it are sent.
    openBatch: () => (node.near === null ? (node.policy.openBatch?.() ?? null) : null),
    groupsLed: () => node.policy.groupsLed?.() ?? 0,
    bytes: () => recordsOf(state).bytes,
    async sizeOf(namespace) {
      if (counts.of("") === null) return null;
      if (!counts.prefixes().some((prefix) => namedKeyOf(prefix)?.namespace === namespace)) return null;
      const tally = counts.of(await prefixFor(namespace));
      if (tally === null || tally.groups.size === 0) return null;
      const { groups, expiring, endSeconds } = tally;
      const leftMs = expiring === 0 ? 0 : ttl.remainingMs({ expireAtMs: (1000 * endSeconds) / expiring });
      const keys = [...groups.values()].reduce((sum, [, count]) => sum + count, 0);
      return { keys, expiring, meanTtlMs: Math.max(0, Math.round(leftMs)) };
    },
    onLoss(listener) {
      node.onReplaced((held, next) => {
        const cause = isValue(held.value) ? causeOf(held, next) : null;
        if (cause !== null && !isLockKey(held.key)) listener(cause, held);
      });
      return () => node.onReplaced(null);
    },
    async announces(record) {
      const named = namedKeyOf(record.key);
      if (named === null || ttl.remainingMs(record) < -ANNOUNCED_MS_MAX) return null;
      const replicas = membership.ownersOf(record.key);
      const { nodes } = state.deref();
      const present = replicas.filter((replica) => nodes.get(replica)?.isSuspected !== true);
      if (present[0] !== self || present.length < majorityOf(replicas.length)) return null;
      // The values of a cleared namespace are gone already.
      return record.key.startsWith(await prefixFor(named.namespace)) ? named : null;
    },
    freeExpired: () => store.freeExpired(FREED_MAX),
  };
}
