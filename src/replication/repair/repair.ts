import {
  type BackgroundKit,
  type BackgroundProcess,
  createPeriodicProcess,
  randomDelayMs,
} from "./background.ts";
import { oldestSession, type Pulls } from "./pulls.ts";
import { TreeSession } from "./tree-session.ts";
import type { PullHost } from "./pull-host.ts";

export interface RepairHost extends PullHost {
  readonly pulls: Pulls;
  /**
   * Checks whether this node should stop waiting to catch up, because no node has data for it. See `Arrival`.
   */
  readonly seekVotes: () => void;
  /** Does the periodic membership work, such as completing a change whose coordinator has failed. */
  readonly tendMembers: () => void;
}

/**
 * Anti-entropy repair. Each round compares the shared keys with the next peer in turn, and fetches its newer
 * records (see `TreeSession`). Since every node does this, replicas converge after a fault without tracking
 * who missed what.
 *
 * A node that restarted empty, or a new member, instead pulls from all peers at once until it has caught up.
 * It retries with backoff, since it may be cut off for long, but at least twice per usual round. So it
 * catches up within one round of the network healing.
 */
export function createRepairProcess(kit: BackgroundKit, host: RepairHost): BackgroundProcess {
  const { catchUp, handover, incarnations, membership, timing } = kit;
  const { pulls } = host;
  const comparisons = new Map<string, TreeSession>();
  kit.underWay.include(() => Math.min(pulls.oldestMs(), oldestSession(comparisons.values())));
  let turn = Math.floor(kit.random() * membership.others.length);
  let waitMs = timing.retryMs;
  let epoch = membership.epoch;

  function compare(peer: string): void {
    comparisons.get(peer)?.end();
    if (kit.fence?.excludes(peer) === true) return;
    const session = new TreeSession(host, peer, comparisons.get(peer));
    comparisons.set(peer, session);
    session.send();
  }

  function takeTurn(): void {
    const { others } = membership;
    const peer = others[turn++ % others.length];
    if (peer === undefined || catchUp.missing().includes(peer)) return;
    // If the store is large, skip a peer whose records are still being copied to this node, because the
    // copying already compares the same Merkle trees.
    if (!host.shared.isLarge() || !handover.missing().includes(peer)) compare(peer);
  }

  const waitMsMax = Math.ceil(timing.repairMs / 2);
  /** True until this node has checked whether it has anything to catch up on. */
  let isOpen = !catchUp.isDone() && !kit.hasForgotten;
  /** True until the first round has been randomly delayed, to desynchronize nodes that started together. */
  let isApart = isOpen;

  /**
   * Requests the records of every peer whose data this node still lacks, with backoff. Returns the delay
   * until the next attempt, in milliseconds.
   */
  function hurry(): number {
    host.seekVotes();
    if (isOpen) {
      isOpen = false;
      return waitMs;
    }
    for (const peer of new Set([...catchUp.missing(), ...handover.missing()])) {
      if (peer !== kit.self && !incarnations.isDown(peer)) pulls.urge(peer);
    }
    if (waitMs >= waitMsMax) takeTurn();
    const nextMs = Math.min(waitMs, waitMsMax);
    waitMs *= 2;
    return nextMs;
  }

  return createPeriodicProcess(kit, {
    name: "repair",
    reminder: "repair",
    everyMs: timing.repairMs,
    firstMs: catchUp.isDone() ? randomDelayMs(timing.repairMs, kit.random) : isOpen ? 1 : 0,
    onFailure() {
      for (const session of comparisons.values()) session.end();
    },
    work() {
      host.tendMembers();
      if (epoch !== membership.epoch) {
        epoch = membership.epoch;
        waitMs = timing.retryMs;
      }
      if (!catchUp.isDone() || handover.missing().length > 0) return hurry();
      pulls.tend((peer) => incarnations.isDown(peer) || kit.fence?.excludes(peer) === true);
      if (isApart) {
        isApart = false;
        return randomDelayMs(timing.repairMs, kit.random);
      }
      // The simulator may skip a repair round here. It does so only once the node has caught up, because
      // policies assume that catching up takes a bounded time.
      if (!kit.hooks.maybe("skip-repair")) takeTurn();
      return timing.repairMs;
    },
  });
}
