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

/** @param onTaken called when a peer's data has been copied completely, so that this can be announced */
export function createHandingOver(
  self: NodeIncarnation,
  node: CacheNode,
  neighbours: Neighbours,
  onTaken: () => void,
): HandingOver {
  const leavers = new Map<string, Leaver>();

  function take(name: string, life: number): void {
    const leaver: Leaver = {
      life,
      isTaken: false,
      giveUp: node.takeFrom(name, () => {
        leaver.isTaken = true;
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
