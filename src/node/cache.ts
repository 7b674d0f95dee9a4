/**
 * A node of a distributed cache.
 *
 * Each of the five primitives does one job. All state is one value in an Atom. Time comes only from a Clock.
 * Every operation is an Effect with a context, a deadline and clean-up, and writes events to a Journal.
 * Background work runs in supervised Processes. The replication policy decides where records are stored and
 * when an operation is complete.
 */
import { EffectInterruptedError, EffectTimeoutError } from "@phyxius/effect";
import { requireDeadline, requireTag } from "../base/arguments.ts";
import {
  type AuditEntry,
  type AuditFilters,
  readAuditLog,
  requireFilters,
} from "../base/observe/audit-log.ts";
import type { Background } from "../replication/repair/start.ts";
import type { PlannedChange } from "../replication/membership/reconfiguration.ts";
import { type Configuration, type MemberChange, membersAfter } from "../base/configuration.ts";
import { IndeterminateError, InvalidArgumentError, StoppedError } from "../base/errors.ts";
import { reportVersions } from "../operations/backup/cluster-values.ts";
import { createSnapshots, type Exported, type Imported } from "../operations/snapshots.ts";
import { tagKeyOf } from "../base/key-names.ts";
import type { KeyedOperations } from "../operations/keyed-operations.ts";
import type { KeyedParts } from "../operations/key-calls.ts";
import type { OperationOptions } from "../operations/operation-options.ts";
import {
  createKeyListing,
  type KeyListing,
  type KeyPage,
  type ListOptions,
} from "../operations/key-listing.ts";
import { createLocks, type TakeLock } from "../operations/locks/locks.ts";
import { createLatencies, type LatencyReports } from "../base/observe/latencies.ts";
import { createClearedNamespaces } from "../operations/cleared-namespaces.ts";
import { createNamespace, type Namespace } from "../operations/namespace.ts";
import type { CacheNode } from "./cache-node.ts";
import { createNode } from "./node.ts";
import { requireOptions } from "../base/names.ts";
import type { AnswerQuestion } from "../operations/questions.ts";
import type { Json } from "../base/messages.ts";
import { type NodeParts, PARTS } from "./parts.ts";
import type { CacheOptions } from "./cache-options.ts";
import { invalid, requireDurability, type ResolvedOptions, resolveOptions } from "./resolve-options.ts";
import type { ChangeListener } from "../operations/follow-changes.ts";
import type { NearReport } from "../replication/near/near-copies.ts";
import type { PolicyPromise } from "../policies/policy.ts";
import { type CacheSetup, completeOptions } from "./setup.ts";
import { type CacheState, reportStatistics } from "../base/state.ts";
import type { StatisticsReport } from "../base/observe/statistics.ts";
import { type Usage, usageOf } from "./usage.ts";
import type { EventFilters, EventListener } from "../base/observe/subscriptions.ts";
import { createReplica, REPLICA } from "./replica.ts";
import { createTransactions } from "../operations/transactions.ts";
import { DROP_ALL } from "./drop-all.ts";
import { freeEndedGenerations } from "../operations/ended-generations.ts";
import { FLUSH } from "./flush.ts";

/** The default time limit of `changeMembers`: a minute. */
const CHANGE_DEADLINE_MS = 60_000;

/** The statistics, with the durations of operations. */
export interface CacheStatistics extends StatisticsReport {
  readonly latencies: LatencyReports;
  /** Only with near copies. */
  readonly near?: NearReport | undefined;
  /** Requests to other nodes that wait for an answer now. */
  readonly unanswered: number;
}

export interface Cache extends KeyedOperations {
  /**
   * Takes the lock with this name, or returns undefined if somebody else holds it. The cache renews the lock
   * until it is released or lost. The lock is independent of the value of a key with the same name.
   *
   * @throws NotSupportedError: the policy does not support it; otherwise as `set` does
   */
  readonly lock: TakeLock;
  /**
   * Returns a part of the cache with keys of its own and statistics of its own. Keep the object: another call
   * with the same name returns the same keys, but statistics that start from 0.
   *
   * @throws InvalidArgumentError
   */
  namespace(name: string): Namespace;
  /**
   * Deletes all values with the tag, in all namespaces, whoever wrote them. After it has resolved, nobody
   * finds a value that was written before. Throws as `set` does, and `NotSupportedError`.
   */
  deleteTag(tag: string, options?: OperationOptions): Promise<void>;
  /**
   * Writes the values of this node to a file while it keeps serving requests. The file is written completely
   * or not at all.
   *
   * @throws DiskError, UnavailableError, StoppedError
   */
  exportTo(file: string): Promise<Exported>;
  /**
   * Stores the values of a file that `exportTo` wrote, each with its remaining time. It skips keys of which
   * the cluster has a value or remembers a deletion, and all keys if the cluster may have forgotten
   * deletions.
   *
   * @throws InvalidArgumentError, DiskError, NotSupportedError: nothing was stored
   */
  importFrom(file: string): Promise<Imported>;
  /**
   * Lists the keys of the whole cluster, page by page, in no particular order. A key that exists from the
   * first page to the last is on one of them, and one that was deleted before is on none. O(count).
   *
   * @throws InvalidArgumentError, UnavailableError, StoppedError
   */
  listKeys(options?: ListOptions): Promise<KeyPage>;
  /**
   * Counts the keys of the whole cluster. Writes under way may be counted or not. Throws as `listKeys` does.
   * O(1), but it lists the keys while replicas disagree, or if values have tags or `staleMs`.
   */
  countKeys: KeyListing["countKeys"];
  /**
   * Changes the members of the running cluster. Records move, and nothing that was confirmed is lost. It
   * resolves when a majority of the new members and all drained nodes know the change; the drained nodes may
   * then be stopped. Call it on any node, for one change at a time. The audit logs report each step
   * (`cache.membership.changed`).
   *
   * A change needs a majority of the members, and majorities of each key's old and new replicas. Removed nodes
   * do not count. Once begun, a change is completed even if this node fails.
   *
   * @param options.deadlineMs how long to wait; one minute by default
   * @throws InvalidArgumentError, ConflictingChangeError, StoppedError: nothing happened
   * @throws IndeterminateError: the change may have begun, and then continues: see `members`
   */
  changeMembers(
    change: MemberChange,
    options?: { readonly deadlineMs?: number | undefined },
  ): Promise<Configuration>;
  /** The name of this node. */
  readonly self: string;
  /**
   * Sends a message to the program on a node, which may be this one, and returns the answer of its `onAsk`.
   * Each message is delivered at most once.
   *
   * @throws InvalidArgumentError, StoppedError
   * @throws UnavailableError: no answer came, though the message may have been delivered
   */
  ask(node: string, topic: string, body: Json, options?: OperationOptions): Promise<Json>;
  /** Answers all messages with this topic from now on. The returned function ends this. */
  onAsk(topic: string, answer: AnswerQuestion): () => void;
  /**
   * Reports every key that changes anywhere in the cluster, or that every key may have changed. Use it in a
   * program that keeps values outside the cache. See `near/following.ts`. The returned function ends it.
   *
   * @throws StoppedError
   */
  followChanges(listener: ChangeListener): Promise<() => void>;
  /** The members of the cluster, as far as this node knows. */
  members(): Configuration;
  getStats(): CacheStatistics;
  /** The level and limit of everything that is bounded. O(1). */
  getUsage(): Usage[];
  /** The events that match all filters, oldest first. O(entries kept). */
  getAuditLog(filters?: AuditFilters): AuditEntry[];
  /**
   * Calls the listener with every event that matches all filters, when it is written to the audit log. Errors
   * that it throws are ignored. The returned function ends the subscription.
   */
  subscribe(listener: EventListener, filters?: EventFilters): () => void;
  /** The promises of the policy that hold with the chosen options. */
  readonly promises: readonly PolicyPromise[];
  /**
   * The names of the background processes, and a function that makes one of them fail, to test that it
   * recovers.
   */
  readonly background: Pick<Background, "names" | "fail">;
  /** The whole present state, which is immutable. O(1). */
  getStateSnapshot(): CacheState;
  /** Ends all operations and background work. Resolves when nothing is left, not even a timer. */
  stop(): Promise<void>;
}

/**
 * Creates a node that keeps everything in memory. Without options it is a cache with a single node. Throws an
 * `InvalidArgumentError` for invalid options.
 */
export function createCache(options?: CacheSetup): Cache {
  return createCacheOf(PARTS, completeOptions(options));
}

/** The same with other parts of a node. */
export function createCacheOf(parts: NodeParts, options: CacheOptions): Cache {
  if (requireDurability(options) === "journal") {
    throw invalid(
      "durability",
      "journal",
      '"memory", or `openCache`, which reads the journal before it starts',
    );
  }
  const resolved = resolveOptions(options);
  return cacheOf(parts, createNode(options, resolved, null, parts), resolved);
}

/** The interface of a node for callers. */
export function cacheOf(parts: NodeParts, node: CacheNode, resolved: ResolvedOptions): Cache {
  const { state, journal, policy, operations, membership, reconfiguration } = node;
  const { limits, timing } = resolved;
  const latencies = createLatencies();
  let stopping: Promise<void> | null = null;

  const requireRunning = (): void => {
    if (stopping !== null) throw new StoppedError();
    const { problem } = node.failStop;
    if (problem !== null)
      throw new StoppedError(`this node has ended its life, since ${problem}; create another one`);
  };
  const client = parts.createClientOperations(node, latencies, requireRunning, (...question) =>
    generations.now(...question),
  );
  const generations = parts.createGenerations(node, client);
  const loading = parts.createLoading(node, client, {
    limits,
    operationMs: timing.deadlineMs,
    generationNow: generations.now,
  });
  const listing = createKeyListing(node, generations, timing.deadlineMs);
  reportVersions(node);
  freeEndedGenerations(node, generations, timing);
  const internal = {
    [DROP_ALL]: node.dropAll,
    [FLUSH]: node.flusher,
    [REPLICA]: () => createReplica(parts, node, keyed, createTransactions(node, keyed, latencies)),
  };
  const keyed: KeyedParts = {
    client,
    values: node.values,
    clock: node.clock,
    ownersOf: (key) => membership.ownersOf(key),
    loading,
    policy,
    policyName: node.policyName,
    resolved,
    generations,
    cleared: createClearedNamespaces(node.promises),
  };

  return {
    namespace: (name) => createNamespace(keyed, name),

    async deleteTag(tag, options) {
      client.admit(() => requireTag(tag, limits));
      await generations.end(tagKeyOf(tag), options, options?.deadlineMs ?? timing.deadlineMs);
    },

    lock: createLocks(node, client, resolved),

    async listKeys(options) {
      requireRunning();
      return listing.listKeys(options);
    },

    async countKeys(options) {
      requireRunning();
      return listing.countKeys(options);
    },

    promises: node.promises,

    async changeMembers(change, options) {
      const { deadlineMs = CHANGE_DEADLINE_MS } = options ?? {};
      let planned: PlannedChange = { from: [], to: [], drained: [] };
      client.admit(() => {
        requireOptions("", options, ["deadlineMs"]);
        requireDeadline(deadlineMs);
        requireMovable(node);
        const known = [node.self, ...state.deref().nodes.keys()];
        const { configuration, replication } = membership;
        const to = membersAfter(configuration, change, known, replication);
        planned = { from: configuration.members, to, drained: change.drain ?? [] };
      });
      try {
        return await operations.task((context) => reconfiguration.change(context, planned), deadlineMs);
      } catch (error) {
        throw explainChangeEnd(error, membership.configuration);
      }
    },

    self: node.self,

    async ask(to, topic, body, options) {
      requireRunning();
      return node.questions.programs.ask(to, topic, body, options);
    },

    onAsk: node.questions.programs.onAsk,

    async followChanges(listener) {
      requireRunning();
      return node.followChanges(listener);
    },

    members: () => membership.configuration,

    background: node.background,

    getStats() {
      const near = node.near?.report();
      const counts = reportStatistics(node.counted.deref(), near?.hits ?? 0);
      return Object.assign(counts, { latencies: latencies.report(), near, unanswered: node.unanswered() });
    },

    getUsage: () => usageOf(node, resolved),

    getAuditLog(filters) {
      requireFilters(filters);
      return readAuditLog(journal, filters ?? {});
    },

    subscribe: (listener, filters) => node.subscriptions.subscribe(listener, filters),

    getStateSnapshot: () => node.counted.deref(),

    stop() {
      stopping ??= node.stop();
      return stopping;
    },

    ...internal,

    ...parts.createKeyedOperations(keyed, "", () => {}),

    ...createSnapshots(node, client, generations, resolved),
  };
}

function requireMovable({ guarantees }: CacheNode): void {
  if (guarantees.hasFixedOwners && guarantees.background.includes("repair")) return;
  throw new InvalidArgumentError(
    "invalid-members",
    `the policy ${guarantees.name} moves no records, so its members cannot change; choose another policy`,
  );
}

function explainChangeEnd(error: unknown, { epoch, members }: Configuration): unknown {
  if (!(error instanceof EffectTimeoutError) && !(error instanceof EffectInterruptedError)) return error;
  const names = members.map(({ id }) => id).join(", ");
  return new IndeterminateError(
    `the change of members is not known to be complete; this node is in epoch ${epoch}, of ${names}. If it was begun ` +
      "it goes on by itself: look at `members`, and ask again if nothing came of it",
    null,
  );
}
