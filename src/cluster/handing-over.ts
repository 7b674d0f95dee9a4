import { type Clock, ms } from "@phyxius/clock";
import type { CacheNode } from "../node/cache-node.ts";
import type { Neighbours } from "./neighbours.ts";
import type { NodeIncarnation } from "./notice.ts";

export const LEAVE_MS = 10_000;
const RECORDS_PER_SECOND = 5000;
const PERIODS_MAX = 10;

/**
 * Resolves when a leaving node should stop waiting for its peers to copy its data, and returns the time
 * waited. No fixed timeout suits every machine and network, so it waits another period as long as peers are
 * still copying. The few records that background repair always fetches do not count as copying.
 */
export async function handoverTimeout(clock: Clock, node: CacheNode): Promise<number> {
  const periodMs = LEAVE_MS + 1000 * Math.floor(node.state.deref().records.size / RECORDS_PER_SECOND);
  for (let periods = 1; ; periods++) {
    const before = node.fetched();
    await clock.sleep(ms(periodMs));
    if (periods === PERIODS_MAX || node.fetched() - before <= node.steps.recordsMax)
      return periods * periodMs;
  }
}

/** Copies the data of peers that are leaving the cluster to this node. */
export interface HandingOver {
  /** Starts copying from each leaving peer, and cancels the copying from peers that have stopped. */
  takeAll(): void;
  /** The leaving peers whose data this node has copied completely. */
  taken(): readonly NodeIncarnation[];
  /** Whether the named peer has copied all data that this node held when it announced that it is leaving. */
  isTakenBy(name: string): boolean;
}

interface Leaver {
  readonly life: number;
  isTaken: boolean;
  readonly giveUp: () => void;
}

interface Departed {
  /** Identifies the process to the links between nodes. */
  readonly life: number;
  /** Identifies it in the messages of the cache, whose numbers are separate. */
  readonly incarnation: number | undefined;
}

/** @param onTaken called when a peer's data has been copied completely, so that this can be announced */
export function createHandingOver(
  self: NodeIncarnation,
  node: CacheNode,
  neighbours: Neighbours,
  onTaken: () => void,
): HandingOver {
  const leavers = new Map<string, Leaver>();
  /** The incarnations whose data this node has copied, by name, until their successors are ready. */
  const departed = new Map<string, Departed>();
  const incarnationOf = (name: string): number | undefined => node.state.deref().incarnations.get(name);

  // The stage is derived at each call, because it must change before a new incarnation's first message.
  node.followDepartures((name) => {
    if (leavers.size === 0 && departed.size === 0) return null;
    const life = neighbours.lifeOf(name);
    if (life === undefined) return null;
    if (departed.get(name)?.life === life) return "left";
    if (leavers.get(name)?.life === life) return "leaving";
    return departed.has(name) ? "returning" : null;
  });

  /** Whether the node has restarted and is ready or has stopped again, or has left the cluster for good. */
  function isDepartureOver(name: string, before: Departed): boolean {
    const life = neighbours.lifeOf(name);
    if (life === undefined) return true;
    if (life === before.life) return false;
    // A write that is addressed to the cache's earlier incarnation would end as indeterminate.
    const isReady =
      neighbours.lastOf(name)?.hasCaughtUp === true && incarnationOf(name) !== before.incarnation;
    return isReady || neighbours.isOver({ name, life });
  }

  function take(name: string, life: number): void {
    const leaver: Leaver = {
      life,
      isTaken: false,
      giveUp: node.takeFrom(name, () => {
        leaver.isTaken = true;
        departed.set(name, { life, incarnation: incarnationOf(name) });
        onTaken();
      }),
    };
    leavers.set(name, leaver);
  }

  return {
    takeAll() {
      for (const [name, { life, isTaken, giveUp }] of leavers) {
        if (!neighbours.isOver({ name, life })) continue;
        if (!isTaken) giveUp();
        leavers.delete(name);
      }
      for (const [name, before] of departed) if (isDepartureOver(name, before)) departed.delete(name);
      for (const [name, { life, notice }] of neighbours.linked()) {
        if (notice?.stage === "leaving" && !leavers.has(name)) take(name, life);
      }
    },
    taken: () => [...leavers].flatMap(([name, { life, isTaken }]) => (isTaken ? [{ name, life }] : [])),
    isTakenBy(name) {
      const taken = neighbours.linked().get(name)?.notice?.taken ?? [];
      return taken.some((incarnation) => incarnation.name === self.name && incarnation.life === self.life);
    },
  };
}
