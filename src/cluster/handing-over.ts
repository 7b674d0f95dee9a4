import { type Clock, ms } from "@phyxius/clock";
import type { CacheNode } from "../node/cache-node.ts";
import type { Neighbours } from "./neighbours.ts";
import type { NodeIncarnation } from "./notice.ts";

export const LEAVE_MS = 10_000;
const RECORDS_PER_SECOND = 5000;
const PERIODS_MAX = 10;

/**
 * Resolves when a node that leaves has waited long enough, with that time. No rate holds for every machine and network, so it waits for
 * another period while its peers are still copying. Anti-entropy always fetches a few records, which do not count.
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

/** What nodes that leave hold, and others take over. */
export interface HandingOver {
  /** Takes over what others hold who leave, as long as they are there. */
  takeAll(): void;
  /** Whoever leaves, and has nothing that is not here as well. */
  taken(): readonly NodeIncarnation[];
  /** Whether the other node has all that this one held when it said that it leaves. */
  isTakenBy(name: string): boolean;
}

/** A node that leaves. */
interface Leaver {
  readonly life: number;
  isTaken: boolean;
  readonly giveUp: () => void;
}

/** @param onTaken there is something to announce to others */
export function createHandingOver(
  self: NodeIncarnation,
  node: CacheNode,
  neighbours: Neighbours,
  onTaken: () => void,
): HandingOver {
  /** By name. */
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
