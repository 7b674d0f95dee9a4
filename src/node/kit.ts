import { RpcMessages } from "../replication/policy-messages.ts";
import { createCopyFrom } from "../replication/repair/copy-from.ts";
import type { PullHost } from "../replication/repair/pull-host.ts";
import type { BackgroundKit } from "../replication/repair/background.ts";
import type { InFlight } from "../base/in-flight.ts";
import type { KeepPromise } from "../storage/wal/promise-log.ts";
import type { KeepRecord } from "../storage/wal/record-log.ts";
import type { VoteLog } from "../storage/wal/vote-log.ts";
import type { CacheRecord } from "../base/record.ts";
import { countStampAhead } from "../base/observe/counting.ts";
import type { CacheEvent } from "../base/observe/events.ts";
import type { Operations } from "../operations/operations.ts";
import type { CacheOptions } from "./cache-options.ts";
import type { ResolvedOptions } from "./resolve-options.ts";
import type { QuorumCallHost } from "../replication/quorum/quorum-call.ts";
import type { Hints } from "../replication/quorum/hints.ts";
import type { TtlClock } from "../storage/ttl/ttl-clock.ts";
import type { DataRequest } from "../base/messages.ts";
import type { Knowledge } from "./knowledge.ts";

export interface KitOptions extends Pick<BackgroundKit, "durable" | "log" | "timers" | "statistics"> {
  readonly pullHost: PullHost;
  readonly cache: CacheOptions;
  readonly resolved: ResolvedOptions;
  readonly ttl: TtlClock;
  readonly knowledge: Knowledge;
  readonly host: QuorumCallHost;
  readonly keep: KeepRecord;
  readonly keepPromise: KeepPromise;
  readonly votes: VoteLog | null;
  readonly operations: Operations;
  readonly hints: Hints;
  readonly underWay: InFlight;
  readonly emit: (event: CacheEvent) => void;
  readonly hasFixedOwners: boolean;
  readonly endsWithOperations: boolean;
  readonly tendMembers: () => void;
}

/** What the policy and the background processes work with. */
export function createKit(options: KitOptions): BackgroundKit {
  const {
    cache,
    resolved,
    ttl,
    knowledge,
    host,
    keep,
    keepPromise,
    votes,
    operations,
    hints,
    underWay,
    emit,
    hasFixedOwners,
    endsWithOperations,
    tendMembers,
  } = options;
  const { self, incarnation, state, store, membership, handover, incarnations, catchUp } = knowledge;
  const { parameters, timing, health, clockSkewMs, random } = resolved;
  const { rpc, hooks } = host;
  underWay.include(() => operations.oldestMs());
  underWay.include(() => hints.oldestMs());

  function handOver(to: string, record: CacheRecord): number {
    const request = rpc.nextRequest();
    const message: DataRequest = { type: "store", incarnation, request, record };
    if (to !== self) rpc.send(to, rpc.encode(message));
    else {
      const reply = host.answerLocally(message);
      if (reply !== null) rpc.deliver(self, reply);
    }
    return request;
  }

  return {
    self,
    peers: cache.transport.peers,
    incarnation,
    hasForgotten: resolved.hasForgotten,
    parameters,
    clock: cache.clock,
    ttl,
    timing,
    isDurable: cache.durability === "journal",
    health,
    clockSkewMs,
    state,
    store,
    keep,
    keepPromise,
    votes,
    evictions: options.pullHost.evictions,
    keepAll: options.pullHost.takeOver,
    copyFrom: createCopyFrom(options.pullHost, options.timers, underWay, timing.retryMs),
    durable: options.durable,
    log: options.log,
    timers: options.timers,
    messages: new RpcMessages(host),
    fence: knowledge.fence,
    placement: membership,
    membership,
    handover,
    hasFixedOwners,
    endsWithOperations,
    tendMembers,
    statistics: options.statistics,
    rpc,
    incarnations,
    catchUp,
    random,
    emit,
    hooks,
    failStop: host.failStop,
    gather: (operation, callOptions) => operations.gather(host, operation, callOptions),
    reply(to, message) {
      if (to === self) rpc.deliver(self, message);
      else rpc.send(to, rpc.encode(message));
    },
    handOver,
    hints,
    underWay,
    countStampAhead: () => void state.swap(countStampAhead),
    onStop: operations.onEnd,
  };
}
