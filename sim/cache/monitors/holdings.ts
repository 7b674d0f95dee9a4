import type { Gauge } from "../../engine/contract/accounts.ts";

/** What the parts of one node hold only while something is under way: see `Hooks.holds`. */
export interface Holdings {
  readonly add: (what: string, count: () => number) => void;
  /** See `Hooks.whenCutOff`. */
  readonly whenCutOff: (free: () => void) => void;
  readonly cutOff: () => void;
  /** @param nodeCount how many other nodes there are */
  gauges(nodeCount: number): readonly Gauge[];
}

/** One program on each node follows changes in a simulation, and waits for the next one all the time. */
const ONE_OF_EACH_NODE = "followers that wait for changes";

/** @param copies how often the network may bring one message */
export function createHoldings(copies = 1): Holdings {
  /** A node that starts again on the same machine takes the place of the one before. */
  const counts = new Map<string, () => number>();
  const freeing: (() => void)[] = [];
  return {
    whenCutOff: (free) => void freeing.push(free),
    cutOff() {
      for (const free of freeing) free();
    },
    add: (what, count) => void counts.set(what, count),
    gauges(nodeCount) {
      const gauges: Gauge[] = [];
      counts.forEach((count, name) => {
        gauges.push({ name, level: count(), max: name === ONE_OF_EACH_NODE ? copies * nodeCount + 1 : 0 });
      });
      return gauges;
    },
  };
}
