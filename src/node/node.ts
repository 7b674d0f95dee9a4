/**
 * One node of the cluster at work: puts its parts together, answers its peers, and starts its background work.
 */
import type { PolicyNode } from "../policies/policy.ts";
import { NodeTimers } from "../replication/policy-timers.ts";
import { PolicyLog } from "../storage/wal/durable-log.ts";
import { LoggedState } from "../storage/wal/durable-state.ts";
import { createAtom } from "@phyxius/atom";
import { inBackground } from "@phyxius/clock";
import { answerBarrier } from "../replication/repair/barrier.ts";
import { takeAll } from "../replication/repair/take-all.ts";
import { IN_FLIGHT } from "../base/in-flight.ts";
import type { RepairHost } from "../replication/repair/repair.ts";
import { startBackground } from "../replication/repair/start.ts";
import { createEvictionLog, type EvictionLog } from "../storage/wal/eviction-log.ts";
import type { ClusterStamp } from "../storage/wal/log-format.ts";
import { createPromiseLog } from "../storage/wal/promise-log.ts";
import type { RecordLog } from "../storage/wal/record-log.ts";
import { createVoteLog } from "../storage/wal/vote-log.ts";
import { createFailStop } from "../base/fail-stop.ts";
import { NO_HOOKS } from "../base/hooks.ts";
import { type CacheRecord, isNewer } from "../base/record.ts";
import { createValues } from "../storage/store/serializer.ts";
import { createChangeLog } from "../replication/near/change-log.ts";
import { createFollowing } from "../operations/follow-changes.ts";
import type { Watches } from "../replication/near/watches.ts";
import { createSubscriptions } from "../base/observe/subscriptions.ts";
import { promisesOf } from "./guarantees.ts";
import type { CacheOptions } from "./cache-options.ts";
import type { ResolvedOptions } from "./resolve-options.ts";
import { abd } from "../policies/abd.ts";
import type { QuorumCallHost } from "../replication/quorum/quorum-call.ts";
import { createInitialState, type Recovered, recordsOf, reportStatistics } from "../base/state.ts";
import { createLongUnanswered } from "../wire/transport/long-unanswered.ts";
import { createAbsoluteTtlClock, createRelativeTtlClock } from "../storage/ttl/ttl-clock.ts";
import { createMayAnswer } from "./may-answer.ts";
import { createAuditJournal } from "./audit.ts";
import type { CacheNode, ReplacedListener } from "./cache-node.ts";
import { inspect } from "./inspect.ts";
import { createKit } from "./kit.ts";
import { createKnowledge } from "./knowledge.ts";
import { attachLog } from "./attach-log.ts";
import { createMessaging } from "./messaging.ts";
import { type NodeParts, PARTS } from "./parts.ts";
import { reportMoves } from "./report-moves.ts";
import type { PullHost } from "../replication/repair/pull-host.ts";
import { dropAll } from "./drop-all.ts";
import { chained } from "../base/iterables.ts";
import { VALUES } from "../base/records/record-map.ts";
import { FOREVER_MS } from "../storage/ttl/forever.ts";
import { createFencing } from "./fencing.ts";
import { Flusher } from "./flush.ts";
import { isFlushable } from "../base/key-names.ts";
import { FrequentCounts } from "../base/observe/counting.ts";

/** What an earlier incarnation left on disk, and the log in which this one goes on. */
export interface RecoveredNode extends Recovered {
  /** As the log says it, which must go on saying so. */
  readonly promised: number | undefined;
  readonly policyState: string | undefined;
  readonly policyLog: PolicyLog;
  readonly log: RecordLog;
  readonly clusterStamp?: () => ClusterStamp | undefined;
}

/** @param recovered null for a node that keeps everything in memory */
export function createNode(
  options: CacheOptions,
  resolved: ResolvedOptions,
  recovered: RecoveredNode | null = null,
  parts: NodeParts = PARTS,
): CacheNode {
  const { transport, clock, policy = abd, hooks = NO_HOOKS } = options;
  const { incarnation, parameters, limits, timing, clockSkewMs, clockDriftPpm, random } = resolved;
  const isRelative = resolved.ttlMode === "relative";
  let isRetired = false;
  const { self, peers } = transport;

  const state = createAtom(createInitialState(self, peers, resolved, recovered ?? undefined), clock);
  const journal = options.journal ?? createAuditJournal(options, limits);
  const subscriptions = createSubscriptions(options.onEvent);
  const isLogged = options.journal !== undefined || limits.journalEntriesMax > 0;
  const emit = parts.createEmit(state, isLogged ? journal : null, subscriptions);
  const counted = new FrequentCounts(state);
  let underWay: () => Iterable<CacheRecord> = () => [];
  const ttl = isRelative
    ? createRelativeTtlClock(clock, clockDriftPpm)
    : createAbsoluteTtlClock(clock, clockSkewMs, () =>
        chained(recordsOf(state).values({ ...VALUES, valueEndMs: FOREVER_MS / 2 }), underWay()),
      );
  const values = createValues(options.serializer, limits);
  const changes = createChangeLog(clock, incarnation, limits.valueBytesMax, hooks);
  const recoveredValues = recordsOf(state).valueCount;
  let onReplaced: ReplacedListener | null = null;
  const knowledge = createKnowledge(parts, state, policy, options, resolved, ttl, (held, record) => {
    hooks.witness?.changed(held, record);
    if (changes.isFollowed) changes.note(held, record);
    if (record === undefined) {
      // Whatever was made of a value ends with it.
      if (held !== undefined && ttl.remainingMs(held) <= 0) watches.forget(held.key, held.version);
      return;
    }
    if (evictions !== undefined && held !== undefined && store.isStub(record) && !isNewer(record, held))
      evictions.add(record);
    if (held !== undefined) onReplaced?.(held, record);
    watches.noteHeld(record);
    near?.noteNewer(record.key, record.version);
  });
  const { membership, steps, trees, shared, store, incarnations, catchUp, handover } = knowledge;
  if (!resolved.mustCatchUp && (recovered === null || incarnation === 1)) catchUp.begin(true);
  const watches: Watches = parts.createWatches({
    clock,
    ttl,
    incarnation,
    incarnations,
    catchUp,
    watchesMax: limits.recordsMax,
    hooks,
    rpc: () => rpc,
    store: () => store,
  });

  const log = recovered?.log ?? null;
  const failStop = createFailStop((error) => {
    emit({ type: "cache.node.failed", operation: null, error });
    // At once: what it is about to say may be wrong.
    rpc.stop();
    void stop();
  });
  // What takes part in an answer is made further down, and needs what carries answers.
  const { rpc, answerLocally, ping, writeAhead } = createMessaging({
    parts,
    options,
    resolved,
    knowledge,
    log,
    failStop,
    emit,
    answer: (from, request) => answer(from, request),
    reply: (to, reply) => kit.reply(to, reply),
    admits: (record) => policyNode.admits?.(record) ?? true,
    onAwaited: () => arrival.ask(),
  });
  if (writeAhead !== null) ({ underWay } = writeAhead);
  const evictions: EvictionLog | undefined =
    writeAhead !== null && options.eviction === "lru"
      ? createEvictionLog({ clock, peek: (key) => store.peek(key), write: writeAhead.keepStubs })
      : undefined;
  hooks.holds?.(
    "requests that were long without an answer",
    createLongUnanswered(clock, rpc, () => membership.others.length * timing.repairMs),
  );
  let fetched = 0;
  const pullHost: PullHost = {
    rpc,
    takeOver: writeAhead === null ? (records, done) => done(store.applyAll(records)) : writeAhead.takeOver,
    incarnations,
    catchUp,
    epoch: () => membership.epoch,
    votes: () => state.deref().membership.votes,
    others: () => membership.others,
    records: () => state.deref().records,
    shared,
    steps,
    trees,
    store,
    evictions,
    clock,
    onFetched: (count) => void (fetched += count),
    forgotten: () => Math.max(store.forgotten(), store.promisedUpTo(), policyNode.promised?.() ?? 0),
    hooks,
  };
  const pulls = parts.createPulls(pullHost);
  const repair: RepairHost = { pulls, seekVotes: () => arrival.ask(), ...pullHost };
  const acknowledgedBy = policy.acknowledgedBy?.(resolved.replication, parameters) ?? null;
  const near =
    resolved.nearCopies === null
      ? null
      : parts.createNearCopies({
          self,
          clock,
          ttl,
          values,
          rpc,
          placement: membership,
          store,
          mayVote: (key) => catchUp.mayVote(key),
          ...resolved.nearCopies,
          acknowledgedBy: acknowledgedBy ?? 0,
          createChannel: parts.createReplicaChannel,
          hooks,
        });
  const percentile = parameters["hedge"] ?? 0;
  const quorumCallHost: QuorumCallHost = {
    self,
    rpc,
    incarnations,
    hooks,
    failStop,
    membership,
    hedging:
      percentile > 0
        ? parts.createHedging({ state, clock, percentile, usualMs: timing.retryMs, hooks })
        : null,
    answerLocally,
  };
  const operations = parts.createOperations({
    self,
    incarnation,
    clock,
    ttl,
    retryMs: timing.retryMs,
    retryMsMax: timing.retryMsMax,
    random,
    mayAnswer: createMayAnswer(self, state, membership, catchUp),
    honoursDeadlines: policy.honoursDeadlines,
    askMsMax: policy.hasFixedOwners ? timing.graceMs * IN_FLIGHT.operation : Number.POSITIVE_INFINITY,
    hooks,
  });

  const answerOnMembers = parts.createMemberAnswers({
    onAwaited() {
      for (const peer of handover.missing()) if (peer !== self) pulls.urge(peer);
    },
    ...knowledge,
    mayAccept: (next): boolean => policyNode.mayAcceptChange?.(next) ?? true,
    mayComplete: (): boolean => policyNode.mayCompleteChange?.() ?? true,
  });
  const reconfiguration = parts.createReconfiguration({
    self,
    incarnation,
    clock: inBackground(clock),
    retryMs: timing.retryMs,
    retryMsMax: timing.retryMsMax,
    random,
    state,
    membership,
    handover,
    host: quorumCallHost,
  });
  const hints = parts.createHints(limits.hintsMax);
  const promises = createPromiseLog(log, recovered?.promised);
  const votes = log === null ? null : createVoteLog(log, clock, () => recordsOf(state), hooks);
  const watchChanges = parts.createChangeWatchdog(operations, reconfiguration);
  const durable = new LoggedState(log, recovered?.policyState);
  const timers = new NodeTimers(clock);
  const kit = createKit({
    cache: options,
    resolved,
    ttl,
    knowledge,
    host: quorumCallHost,
    keep: writeAhead?.keep ?? ((record, done) => done(store.apply(record) ? "kept" : "full")),
    keepPromise: promises.keep,
    durable,
    log: recovered?.policyLog ?? new PolicyLog(null),
    timers,
    pullHost,
    votes,
    operations,
    hints,
    underWay: parts.createInFlight(clock, hooks),
    emit,
    hasFixedOwners: policy.hasFixedOwners,
    endsWithOperations: policy.endsWithOperations === true,
    tendMembers() {
      watchChanges();
      flusher?.tend();
      tendFence?.();
    },
    statistics: () => reportStatistics(counted.deref(), near?.report().hits ?? 0),
  });
  let policyNode: PolicyNode;
  try {
    policyNode = parts.createPolicyNode(policy, kit);
  } catch (error) {
    // Half a node must not answer its peers.
    rpc.stop();
    timers.stop();
    throw error;
  }
  const loadTurns = parts.createLoadTurns(kit, operations);
  const questions = parts.createQuestions(kit, operations, limits);
  const sharesHits = options.eviction === "lru" && policy.hasFixedOwners;
  const noteHit = sharesHits ? parts.createHotKeys(kit, { questions, operations, steps }) : null;
  const flusher: Flusher | null =
    policy.supportsFlush === true
      ? new Flusher(kit, {
          counts: knowledge.counts,
          steps,
          operations,
          questions,
          reconfiguration,
          leaseMs: policyNode.leaseMs ?? 0,
        })
      : null;
  const { fence } = knowledge;
  const tendFence: (() => void) | undefined =
    fence && createFencing(kit, { fence, operations, questions, reconfiguration, policy });
  const followChanges = createFollowing({
    clock,
    membership,
    incarnations,
    questions,
    operations,
    log: changes,
  });
  operations.onEnd(changes.stop);
  const answer = parts.createAnswers({
    self,
    incarnation,
    incarnations,
    membership,
    hasFixedOwners: policy.hasFixedOwners,
    policy: policyNode,
    loadTurns,
    onBarrier: (request) => answerBarrier(kit, request),
    questions,
    repair,
    watches,
    near,
    onForget({ held }) {
      const evictions = store.drop(held);
      if (evictions > 0) emit({ type: "cache.cleanup.completed", operation: null, evictions });
    },
    answerOnMembers,
    isRetired: () => isRetired,
  });
  const arrival = parts.followOwnIncarnation({
    clock,
    ttl,
    resolved,
    knowledge,
    rpc,
    pulls,
    log,
    hooks,
    policy,
    emit,
  });
  const background = startBackground(policy.background, kit, repair, parts.processes);
  operations.onEnd(() => background.stop());
  operations.onEnd(() => {
    steps.stop();
    evictions?.stop();
    timers.stop();
  });
  operations.onEnd(() => arrival.stop());
  operations.onEnd(() => near?.stop());
  if (isRelative) for (const peer of peers) ping(peer);
  transport.onPeers?.((present) => {
    for (const peer of present) if (isRelative && !incarnations.isMet(peer)) ping(peer);
  });

  hooks.witness?.meet(inspect({ state, knowledge, rpc, near, isRetired: () => isRetired }));
  membership.onMove(() => near?.dropAll());
  membership.onFlush(() => {
    store.noteFlush(knowledge.counts.unflushable());
    hints.keepFor((_replica, key) => !isFlushable(key));
    watches.forgetAll();
    changes.noteAll();
  });
  membership.onDropped((records) => {
    for (const { key } of records) watches.forget(key);
  });
  reportMoves(knowledge, log, emit);
  // The store has evicted recovered values that did not fit.
  if (evictions !== undefined && recordsOf(state).valueCount < recoveredValues)
    for (const record of recordsOf(state).values()) if (store.isStub(record)) evictions.add(record);
  if (log !== null && votes !== null)
    operations.onEnd(attachLog(log, knowledge, rpc, promises, votes, durable, emit, recovered?.clusterStamp));

  return {
    self,
    state,
    journal,
    policy: policyNode,
    policyName: policy.name,
    acknowledgedBy,
    promises: promisesOf(policy.promisesOf?.(parameters, resolved.replication) ?? policy.promises, options),
    guarantees: policy,
    near,
    noteHit,
    hints,
    loadTurns,
    underWay: kit.underWay,
    questions,
    followChanges,
    onReplaced: (listener) => void (onReplaced = listener),
    unanswered: () => rpc.unanswered,
    store,
    evictions,
    counts: knowledge.counts,
    operations,
    membership,
    fence,
    reconfiguration,
    background,
    emit,
    isAudited: () => isLogged || subscriptions.wantOperations(),
    counted,
    hooks,
    failStop,
    clock,
    ttl,
    values,
    subscriptions,
    steps,
    flusher,
    async dropAll(namespaces) {
      if (log !== null && log.startOver === undefined) return false;
      const isIdle = (): boolean => kit.underWay.oldestMs() === Infinity && [...underWay()].length === 0;
      async function onDropped(): Promise<boolean> {
        changes.noteAll();
        near?.dropAll();
        return log === null || (await log.startOver?.()) === true;
      }
      return dropAll(
        { ...knowledge, operations, clock, patienceMs: timing.deadlineMs / 2, isIdle, onDropped },
        namespaces,
      );
    },
    fetched: () => fetched,
    retire() {
      policyNode.retire?.();
      isRetired = true;
    },
    takeFrom(peer, onTaken) {
      const asking = { clock, retryMs: timing.retryMsMax, onStop: operations.onEnd };
      return takeAll(pulls, peer, asking, onTaken);
    },
    stop,
  };

  async function stop(): Promise<void> {
    await operations.end();
    rpc.stop();
    // After a contradiction, the store may be wrong.
    const rewriting = failStop.problem === null ? log?.dropPatches?.() : null;
    if (rewriting) await rewriting;
    log?.close();
  }
}
