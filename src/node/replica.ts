/** What the server needs to know of the records at its own node, for INFO and keyspace notifications. No part of the public API. */
import { UnavailableError } from "../base/errors.ts";
import { generationKeyOf, namedKeyOf, prefixOf } from "../base/key-names.ts";
import { recordsOf } from "../base/state.ts";
import { formatVersion } from "../base/version.ts";
import { type Backups, createBackups } from "../operations/backup/backups.ts";
import type { KeyedParts } from "../operations/key-calls.ts";
import type { Operations } from "../operations/operations.ts";
import type { Transactions } from "../operations/transactions.ts";
import type { CacheNode } from "./cache-node.ts";
import type { LossListener } from "./losses.ts";
import type { NodeParts } from "./parts.ts";
import { startReadProbe } from "./read-probe.ts";

/** Registered, because `compare` runs one build's server on another build's node. Rename it if `Replica` changes incompatibly. */
export const REPLICA = Symbol.for("cache-sim.replica");

export interface KeyspaceSize {
  readonly keys: number;
  /** Those with a TTL. */
  readonly expiring: number;
  readonly meanTtlMs: number;
}

export interface Replica extends Pick<Operations, "atOnce"> {
  readonly policy: string;
  readonly clock: CacheNode["clock"];
  /** Whether the policy can read and write a key in one step. */
  readonly canUpdate: boolean;
  /** Within `atOnce`, this must come before whatever reads more than single keys: see `Store.together`. */
  commit(): void;
  /** Null if the policy or the options allow none. */
  readonly transactions: Transactions | null;
  readonly backups: Backups;
  /** What the keys of a namespace begin with in its present generation. @throws UnavailableError */
  prefixOf(namespace: string): Promise<string>;
  /** Whether this node knows any other node. One that is not a member can read and write as well. */
  hasPeers(): boolean;
  /** See `PolicyNode.groupsLed`. */
  groupsLed(): number;
  /** Of the value that this node holds of a key outside of namespaces; 0 for none. */
  lengthOf(key: string): number;
  /** Of keys and values, as `limits.bytesMax` counts them. */
  bytes(): number;
  /** O(1). Counts expired values until they are freed. Null without keys, and while they are counted anew. */
  sizeOf(namespace: string | undefined): Promise<KeyspaceSize | null>;
  /** Reports values that expire or are evicted: see `losses.ts`. Returns how to end that. */
  watchLosses(listener: LossListener): () => void;
  /** Frees some expired values now, and returns whether there are more. */
  freeExpired(): boolean;
  /** See `read-probe.ts`. */
  startReadProbe(): () => string | null;
}

/** INFO must answer while the cluster does not. */
const GENERATION_MS_MAX = 200;
/** Each of them may be published. */
const FREED_MAX = 128;

/** Null for an object that only imitates a cache. */
export function replicaOf(cache: object): Replica | null {
  return (cache as { readonly [REPLICA]?: () => Replica })[REPLICA]?.() ?? null;
}

export function createReplica(
  { watchLosses }: Pick<NodeParts, "watchLosses">,
  node: CacheNode,
  {
    client,
    generations,
    cleared,
    resolved,
  }: Pick<KeyedParts, "client" | "generations" | "cleared" | "resolved">,
  transactions: Transactions | null,
): Replica {
  const { state, counts, store, ttl } = node;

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

  return {
    policy: node.policyName,
    clock: node.clock,
    canUpdate: node.policy.update !== undefined,
    // With peers, the writes of a turn become one change when their append is stored.
    atOnce: (start) =>
      node.operations.atOnce(node.membership.others.length > 0 ? start : () => store.together(start)),
    commit: () => store.commit(),
    transactions,
    backups: createBackups(node, client, generations, resolved),
    async prefixOf(namespace) {
      const generation = await generations.now(generationKeyOf(namespace), resolved.timing.deadlineMs);
      return prefixOf(namespace, generation === null ? "" : formatVersion(generation));
    },
    hasPeers: () => state.deref().nodes.size > 0,
    groupsLed: () => node.policy.groupsLed?.() ?? 0,
    lengthOf: (key) => recordsOf(state).get(key)?.value?.length ?? 0,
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
    watchLosses: (listener) => watchLosses(node, { ...resolved, prefixFor }, listener),
    startReadProbe: () => startReadProbe(node, resolved.timing),
    freeExpired: () => store.freeExpired(FREED_MAX),
  };
}
