/**
 * The periodic cluster work of a running node: it makes itself a member, copies the data of leaving peers, and removes members
 * that are permanently gone.
 */
import { ms } from "@phyxius/clock";
import { type Configuration, includes, nodesOf } from "../base/configuration.ts";
import { majorityOf } from "../replication/membership/placement.ts";
import { StoppedError } from "../base/errors.ts";
import { sizeOf } from "../base/hooks.ts";
import type { CacheNode } from "../node/cache-node.ts";
import type { PolicyParameters } from "../base/policy-parameters.ts";
import type { RecordLog } from "../storage/wal/record-log.ts";
import type { IdentityKeeper } from "./cluster-identity.ts";
import { watchLostMembers } from "./lost-members.ts";
import type { ClusterTransport } from "./cluster-transport.ts";
import { createHandingOver } from "./handing-over.ts";
import type { Peer } from "./known-peer.ts";
import { createLostChange } from "./lost-change.ts";
import { createMemberChanges, type MemberChangesOptions } from "./member-changes.ts";
import type { NodeIncarnation } from "./notice.ts";
import { otherOptions, strangersAmong } from "./compatibility.ts";
import { abandonmentOf, recoveriesAmong } from "./recovery.ts";
import {
  growthWarning,
  type JoinStep,
  nextJoinStep,
  replaceLostOrGrow,
  STANDBY_REASON,
  trackReplaced,
} from "./replacement.ts";

/** The polling interval while a node waits to become ready or to finish leaving. */
export const LOOK_MS = ms(10);
/** A notice lists at most this many ended incarnations of non-members, most recent first. */
const ENDED_MAX = 16;

export interface MaintenanceOptions extends MemberChangesOptions {
  readonly zone: string | null;
  /** The policy's default parameters. */
  readonly usualParameters: PolicyParameters;
  readonly founders: readonly NodeIncarnation[];
  readonly node: CacheNode;
  /** Null for a node that keeps everything in memory. */
  readonly log: RecordLog | null;
  readonly identity: IdentityKeeper;
  readonly transport: ClusterTransport;
  /** A member that has been unreachable for this long is removed, if enough other members remain. */
  readonly removeAfterMs: number;
  /** Whether the policy keeps serving when a majority of the members is gone. */
  readonly isBestEffort: boolean;
  /** After this time, no operation that a node had started can still be in flight. */
  readonly graceMs: number;
}

export interface Maintenance {
  /** Runs one maintenance step. Call it after each change, and periodically. */
  step(): void;
  /**
   * Returns why this node is not ready to serve requests, or null if it is ready.
   * @throws ProblemError if a majority of the members has different options, or StoppedError if the node has stopped itself
   */
  whyNotReady(): string | null;
  /** Whether nothing is left of the cluster that this node is trying to join. */
  mustStartOver(): boolean;
  /**
   * Resolves when the peers have copied this node's data, and it no longer takes part in quorums.
   * @returns false if there are other members, but none is reachable to take the data
   */
  leave(): Promise<boolean>;
  stop(): void;
}

export function createMaintenance(options: MaintenanceOptions): Maintenance {
  const { clock, self, zone, terms, founders, cache, node, neighbours, transport, removeAfterMs } = options;
  const { mesh } = neighbours;
  /** For each member, since when this node has known it as a member while reaching enough others. Earlier silence does not count. */
  let memberSinceMs = new Map<string, number>();
  const strangerMs = sizeOf(node.hooks, "strangerMs");
  const changes = createMemberChanges(options);
  const noteLostChange = options.isBestEffort ? () => {} : createLostChange(options);
  const lostMembers = options.log === null ? watchLostMembers(options) : null;
  const handingOver = createHandingOver(self, node, neighbours, step);
  /** Whether transactions are atomic across keys while there are no more members than replicas. */
  const hasTransactions =
    node.policy.transactions !== undefined && node.near === null && !node.ttl.isRestated;
  let memberCount = cache.members().members.length;
  /** The progress of this node's attempt to join, or null while it is a member. */
  let joining: { readonly sinceMs: number; readonly next: JoinStep } | null = null;
  const findReplaced = trackReplaced(cache.members(), terms.replication);
  let replaced: readonly string[] = [];
  /** While this node is on standby: the last time at which all members were reachable. */
  let allSeenMs = -Infinity;
  let stage: "running" | "leaving" = "running";
  let isLeaving = false;
  let isStopped = false;
  node.hooks.holds?.("nodes that are gone for good", () => countGone());
  node.hooks.holds?.("departures that are not over", () => (isLeaving && !isStopped ? 1 : 0));

  /** Counts the absent non-members about which this node still holds state. The simulator uses this to detect leaks. */
  function countGone(): number {
    const { nodes, incarnations } = cache.getStateSnapshot();
    const peers = mesh.peers();
    const known = new Set([...nodes.keys(), ...incarnations.keys(), ...peers.map(({ name }) => name)]);
    const parts = nodesOf(cache.members());
    // Peers that are merely silent may still be alive, so their state is not a leak yet.
    const silent = new Set(
      peers.filter((peer) => !peer.isGone && !isForgettable(peer)).map(({ name }) => name),
    );
    return [...known].filter((name) => !isSeen(name) && !parts.includes(name) && !silent.has(name)).length;
  }

  /** Whether an absent peer's state may be dropped. A peer that is merely silent may still have operations in flight. */
  function isForgettable({ isGone, seenMs }: Peer): boolean {
    return clock.now().monoMs - seenMs >= (isGone ? strangerMs : options.graceMs);
  }

  function hasCaughtUp(): boolean {
    return cache.getStateSnapshot().catchUp.isDone;
  }

  function isSeen(name: string): boolean {
    return name === self.name || neighbours.isLinked(name);
  }

  /** Removes one member that is permanently gone. Only the first reachable member in name order does this. */
  function removeGone({ members, previous }: Configuration): void {
    const { replication } = terms;
    const names = members.map(({ id }) => id);
    const absent = names.filter((name) => !isSeen(name));
    // With this many members absent, some key may have lost its majority, and could not be handed over.
    if (absent.length > replication - majorityOf(replication)) {
      // This node may be the isolated one. Restart the timers, so that the last link to come back is not treated as a dead
      // member.
      memberSinceMs.clear();
      return;
    }
    if (previous !== null || names.find(isSeen) !== self.name || members.length <= replication) return;
    const { monoMs } = clock.now();
    const gone = absent.find((name) => {
      const sinceMs = memberSinceMs.get(name) ?? monoMs;
      const seenMs = mesh.peers().find((peer) => peer.name === name)?.seenMs ?? sinceMs;
      const silentMs = monoMs - Math.max(seenMs, sinceMs);
      return neighbours.lastOf(name)?.stage === "leaving" || silentMs >= removeAfterMs;
    });
    if (gone !== undefined) changes.begin({ remove: [gone] });
  }

  /** Makes this node a member, or updates its zone. */
  function join({ members }: Configuration): void {
    const add = [{ id: self.name, zone }];
    if (includes(members, self.name)) return changes.begin({ add });
    const { monoMs } = clock.now();
    const sinceMs = joining?.sinceMs ?? monoMs;
    const names = members.map(({ id }) => id);
    let next: JoinStep =
      hasTransactions && names.length <= terms.replication
        ? nextJoinStep(names, neighbours.linked(), monoMs - sinceMs)
        : replaceLostOrGrow(names, neighbours.linked());
    if (replaced.includes(self.name)) {
      if (next.kind === "grow") allSeenMs = monoMs;
      // Wait for `removeAfterMs` before replacing anyone, so that a member that is only restarting keeps its place.
      if (next.kind === "grow" || monoMs - allSeenMs < removeAfterMs) next = standBy();
    }
    joining = { sinceMs, next };
    if (next.kind === "grow") changes.begin({ add });
    else if (next.kind === "replace") changes.begin({ add, remove: [next.member] });
  }

  function standBy(): JoinStep {
    options.onProblem({
      code: "members",
      address: null,
      message: `this node is not a member: ${STANDBY_REASON}`,
    });
    return { kind: "wait", reason: STANDBY_REASON };
  }

  function warnOfGrowth({ members }: Configuration): void {
    const { replication } = terms;
    const hasOutgrown = memberCount <= replication && members.length > replication;
    memberCount = members.length;
    if (!hasTransactions || !hasOutgrown) return;
    const names = members.map(({ id }) => id);
    options.onProblem({
      code: "split-transactions",
      address: null,
      message: growthWarning(names, replication),
    });
  }

  /** Tells the cache node which peers exist, and which of them have certainly stopped. */
  function notifyNode({ members, previous }: Configuration): void {
    const parts = nodesOf({ epoch: 0, members, previous }).filter((name) => name !== self.name);
    // Accept the peers' reports of ended nodes, because this node cannot detect that for a node that it never reached.
    for (const { notice } of neighbours.linked().values()) notice?.ended?.forEach(mesh.noteEnded);
    // A node that is starting takes its configuration from notices, and could pass it on to a fenced node.
    for (const [name, { notice }] of neighbours.linked())
      if ((notice?.stage ?? "seeking") === "seeking" && node.fence?.epochFor(name) !== null)
        node.fence?.lift();
    for (const peer of mesh.peers()) {
      const { name, isLinked } = peer;
      if (!isLinked && !parts.includes(name) && isForgettable(peer)) neighbours.forget(name);
    }
    const met = mesh.peers().flatMap(({ name }) => (neighbours.isIgnored(name) ? [] : [name]));
    transport.know([...new Set([...parts, ...met])].sort());
    const gone = new Set([...neighbours.linked().values()].flatMap(({ notice }) => notice?.gone ?? []));
    for (const { name, isGone } of mesh.peers()) if (isGone) gone.add(name);
    for (const name of new Set([...parts, ...met])) {
      transport.noteGone(name, gone.has(name) && !mesh.isLinked(name));
    }
  }

  function step(): void {
    const losses = lostMembers?.step(isLeaving);
    const configuration = cache.members();
    const { monoMs } = clock.now();
    memberSinceMs = new Map(configuration.members.map(({ id }) => [id, memberSinceMs.get(id) ?? monoMs]));
    notifyNode(configuration);
    if (!nodesOf(configuration).every(isSeen)) neighbours.callHeardOf();
    handingOver.takeAll();
    noteLostChange();
    warnOfGrowth(configuration);
    if (hasTransactions) replaced = findReplaced(configuration, neighbours.linked());
    const strangers = strangersAmong(neighbours.linked(), terms, options.usualParameters);
    for (const [name, difference] of strangers) {
      const message = `"${name}" ${difference}: give all nodes the same options`;
      options.onProblem({ code: "other-options", address: null, message });
    }
    const abandonment = whyAbandoned();
    if (abandonment !== null)
      options.onProblem({ code: "other-cluster", address: null, message: abandonment });
    if (!isLeaving) {
      const own = configuration.members.find(({ id }) => id === self.name);
      if (own !== undefined) joining = null;
      if (own !== undefined && own.zone === zone) removeGone(configuration);
      else if (strangers.size === 0) join(configuration);
    }
    const isPart = new Set(nodesOf(configuration));
    const gone = mesh.peers().filter(({ isGone }) => isGone);
    neighbours.say({
      ...losses,
      ...options.identity.step(node, options.log),
      stage,
      zone,
      offer: null,
      accepted: null,
      configuration,
      founders,
      hasCaughtUp: hasCaughtUp(),
      terms,
      gone: gone.flatMap(({ name }) => (isPart.has(name) ? [name] : [])),
      ended: gone
        .filter(({ name }) => !isPart.has(name))
        .sort((a, b) => b.seenMs - a.seenMs)
        .slice(0, ENDED_MAX)
        .map(({ name, life }) => ({ name, life })),
      taken: handingOver.taken(),
      ...(hasTransactions && { reached: [...isPart].filter(isSeen) }),
      ...(replaced.length > 0 && { replaced }),
    });
  }

  function whyAbandoned(): string | null {
    return abandonmentOf(neighbours.clusterId(), recoveriesAmong(null, neighbours.linked()));
  }

  /** Explains to the operator why this node cannot catch up, if too few members have their data. Otherwise returns null. */
  function whyBlocked(): string | null {
    const linked = neighbours.linked();
    const names = cache.members().members.map(({ id }) => id);
    const lacking = names.filter((name) => linked.get(name)?.notice?.hasCaughtUp !== true);
    if (lacking.length <= Math.max(1, terms.replication - majorityOf(terms.replication))) return null;
    const advice =
      options.log === null
        ? "start nodes under their names, or restart all nodes"
        : 'use "phyxius-cache recover" (docs/cache/runbooks.md#lost-majority)';
    return (
      whyAbandoned() ??
      `it cannot join or catch up while the members ${lacking.join(", ")} are unreachable or without their data. If their data is lost, ${advice}`
    );
  }

  /** Whether this node is a member, and has not been stopped. */
  function isMember(): boolean {
    return !isStopped && includes(cache.members().members, self.name);
  }

  function isBeingDrained(): boolean {
    return !isStopped && !isMember() && includes(cache.members().previous, self.name);
  }

  /**
   * Hands off the data but stays a member, because there are no more members than replicas. Its place remains for its return or a
   * replacement.
   */
  async function handOver(): Promise<boolean> {
    node.retire();
    stage = "leaving";
    step();
    const others = (): readonly string[] =>
      cache.members().members.flatMap(({ id }) => (id !== self.name && isSeen(id) ? [id] : []));
    while (isMember() && !others().every((name) => handingOver.isTakenBy(name))) await clock.sleep(LOOK_MS);
    return !isMember() || others().length > 0 || cache.members().members.length === 1;
  }

  return {
    step,
    mustStartOver: () => lostMembers?.mustStartOver() === true,
    whyNotReady() {
      const { problem } = node.failStop;
      if (problem !== null) throw new StoppedError(`this node has ended its life, since ${problem}`);
      const { epoch, members, previous } = cache.members();
      const linked = neighbours.linked();
      // A node with a write-ahead log may have started without comparing its options with those of its peers.
      const strangers = strangersAmong(linked, terms, options.usualParameters);
      const [stranger] = strangers;
      if (stranger !== undefined && strangers.size >= majorityOf(members.length))
        throw otherOptions(...stranger);
      const blocked = hasCaughtUp() && includes(members, self.name) ? null : whyBlocked();
      if (blocked !== null) return blocked;
      if (joining?.next.kind === "wait") return joining.next.reason;
      if (previous !== null || !includes(members, self.name)) return "it becomes a member";
      if (!hasCaughtUp()) return "it catches up with the other members";
      const reported = members.flatMap(({ id }) =>
        strangers.has(id) ? [] : (linked.get(id)?.notice?.configuration ?? []),
      );
      if (reported.some((other) => other.epoch > epoch)) return "it learns who belongs to the cluster by now";
      // A node with a write-ahead log can vote immediately but may have missed changes, so it must first reach a majority.
      const needed = options.isBestEffort ? 1 : majorityOf(members.length);
      if (reported.length + 1 >= needed) return null;
      const alike = strangers.size === 0 ? "" : " with the same options";
      return `${needed} of the members ${members.map(({ id }) => id).join(", ")} must be there${alike}`;
    },
    stop() {
      isStopped = true;
    },
    async leave() {
      isLeaving = true;
      // A pending membership change may be about to make this node a member.
      if (!isMember()) await changes.settled();
      const canBeSpared = (): boolean => isMember() && cache.members().members.length > terms.replication;
      await changes.insist({ drain: [self.name] }, canBeSpared);
      const isTaken = !isMember() || (await handOver());
      // Wait for the change to complete, whichever node began it, because the others need this node's data until then.
      while (isBeingDrained()) await clock.sleep(LOOK_MS);
      return isTaken;
    },
  };
}
