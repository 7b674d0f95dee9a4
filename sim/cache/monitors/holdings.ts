import type { Gauge } from "../../engine/contract/counter-log.ts";

/**
 * Counts the resources that a node's components should hold only while work is in progress. See
 * `Hooks.holds`.
 */
export interface Holdings {
  readonly add: (what: string, count: () => number) => void;
  readonly whenCutOff: (free: () => void) => void;
  readonly cutOff: () => void;
  /** @param nodeCount the number of other nodes */
  gauges(nodeCount: number): readonly Gauge[];
}

/**
 * The name of the one resource that an idle node may hold, once for each node in the cluster. A program on
 * every node always has a request open that waits for the next change.
 */
const ONE_OF_EACH_NODE = "followers that wait for changes";

/** @param copies how many times the network may deliver one message */
export function createHoldings(copies = 1): Holdings {
  /**
   * The counter of each resource. A node that restarts on the same machine replaces the previous node's
   * counters.
   */
  const counts = new Map<string, () => number>();
  const freeing: (() => void)[] = [];
  return {
    whenCutOff: (free) => void freeing.push(free),
    cutOff() {
      for (const free of freeing) free();
    },
    add: (what, count) => void counts.set(what, count),
    gauges: (nodeCount) =>
      Array.from(counts, ([name, count]) => ({
        name,
        level: count(),
        max: name === ONE_OF_EACH_NODE ? copies * nodeCount + 1 : 0,
      })),
  };
}
