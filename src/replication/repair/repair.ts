import {
  type BackgroundKit,
  type BackgroundProcess,
  createPeriodicProcess,
  somewhereWithin,
} from "./background.ts";
import { oldestSession, type Pulls } from "./pulls.ts";
import { TreeSession } from "./tree-session.ts";
import type { PullHost } from "./pull-host.ts";

export interface RepairHost extends PullHost {
  readonly pulls: Pulls;
  /** Finds out whether there is anybody to catch up with. */
  readonly seekVotes: () => void;
  /** Does the periodic membership work, such as completing a change whose coordinator has failed. */
  readonly tendMembers: () => void;
}

/**
 * Makes replicas equal. Every round compares with the next peer in turn what both own, and fetches what is newer
 * there (see `TreeSession`). As everybody asks everybody in turn, all replicas converge after a fault without
 * anybody keeping a list of who missed what.
 *
 * A node that came back empty asks all peers at once, and again, until it may vote on every key, and a new member until
 * it has taken over all: first quickly, then ever more slowly, since it may be cut off for long, but twice as often as
 * usual. So it has caught up within one usual round, once everybody can be reached.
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
    // A pull compares the same trees already.
    if (!host.shared.isLarge() || !handover.missing().includes(peer)) compare(peer);
  }

  const waitMsMax = Math.ceil(timing.repairMs / 2);
  /** It has not asked yet whether there is anything to catch up with. */
  let isOpen = !catchUp.isDone() && !kit.hasForgotten;
  /** All that started with it did this round at the same time. */
  let isApart = isOpen;

  /** Asks all from whom something is missing, ever more slowly. Returns when to do it again. */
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

  return createPeriodicProcess({
    name: "repair",
    emit: kit.emit,
    reminder: "repair",
    everyMs: timing.repairMs,
    firstMs: catchUp.isDone() ? somewhereWithin(timing.repairMs, kit.random) : isOpen ? 1 : 0,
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
        return somewhereWithin(timing.repairMs, kit.random);
      }
      // Not while it catches up: how long that may take is part of what the policy assumes.
      if (!kit.hooks.maybe("skip-repair")) takeTurn();
      return timing.repairMs;
    },
  });
}
