/**
 * Nodes of the cache on a network in memory. This starts, crashes and stops them; whoever uses it brings the clock and lets time pass.
 * `inTimedCluster` does that in virtual time, `withOwnCluster` on the clock of a machine, and `createCluster` of the unit tests by hand.
 */
import type { Clock } from "@phyxius/clock";
import {
  type Cache,
  type CacheSetup,
  createCache,
  createInMemoryNetwork,
  openCache,
} from "../../../../src/index.ts";
import type { InMemoryNetwork } from "../../../../src/wire/transport/in-memory-transport.ts";
import type { Transport } from "../../../../src/wire/transport/transport.ts";
import { FakeDisk } from "./fake-disk.ts";
import type { RandomInt } from "./random.ts";

/** The options of all nodes, and in what single nodes differ. */
export interface NodeOptions extends Omit<CacheSetup, "transport" | "clock"> {
  /** The clock of a node, where that is not the common one. */
  readonly clockOf?: (node: string, clock: Clock) => Clock;
  /** How a node is connected, where that is not as usual. */
  readonly connect?: (transport: Transport, clock: Clock) => Transport;
}

export interface TestClusterOptions extends NodeOptions {
  /** All nodes that may ever start. */
  readonly nodes: readonly string[];
  readonly clock: Clock;
  /** The source of the nodes' randomness. */
  readonly pick?: RandomInt;
  readonly latencyMs?: number;
  /** In place of `createCache`. */
  readonly create?: (setup: CacheSetup) => Cache;
  /** In place of `openCache`. */
  readonly open?: (setup: CacheSetup) => Promise<Cache>;
}

/** The options of one start of a node. With a disk, it has a write-ahead log. */
export interface Start extends Omit<CacheSetup, "transport" | "clock"> {
  /** The network knows how often a node has started, and a real one does not. This keeps it from telling. */
  readonly hidesStarts?: boolean;
}

export interface TestCluster {
  readonly network: InMemoryNetwork;
  /** Starts a node at once, which is possible without a disk. If it was up, the network forgets its former incarnation. */
  readonly create: (node: string, start?: Start) => Cache;
  readonly open: (node: string, start?: Start) => Promise<Cache>;
  /** @throws Error if the node is down */
  readonly node: (node: string) => Cache;
  /** The disk with which the node was opened last. */
  readonly diskOf: (node: string) => FakeDisk | undefined;
  /** Takes the nodes off the network and stops them, so nobody hears what they say last. */
  readonly crash: (...nodes: readonly string[]) => Promise<unknown>;
  /** Stops every incarnation that was started. */
  readonly stop: () => Promise<unknown>;
}

const PARTS = 1000;

export function randomOf(pick: RandomInt): () => number {
  return () => pick(PARTS) / PARTS;
}

export function createTestCluster(options: TestClusterOptions): TestCluster {
  const {
    nodes,
    clock,
    pick,
    latencyMs,
    clockOf,
    connect,
    create = createCache,
    open = openCache,
    ...common
  } = options;
  const network = createInMemoryNetwork({ nodes, clock, latencyMs });
  const started: Cache[] = [];
  const up = new Map<string, Cache>();
  const disks = new Map<string, FakeDisk | undefined>();

  function setupOf(node: string, { disk, hidesStarts = false, ...own }: Start = {}): CacheSetup {
    const transport = { ...network.join(node), ...(hidesStarts && { starts: undefined }) };
    return {
      ...common,
      ...own,
      ...(disk !== undefined && { durability: "journal", disk }),
      ...(pick !== undefined && { random: randomOf(pick) }),
      transport: connect?.(transport, clock) ?? transport,
      clock: clockOf?.(node, clock) ?? clock,
    };
  }

  function add(node: string, cache: Cache, start?: Start): Cache {
    started.push(cache);
    up.set(node, cache);
    disks.set(node, start?.disk instanceof FakeDisk ? start.disk : undefined);
    return cache;
  }

  return {
    network,
    create: (node, start) => add(node, create(setupOf(node, start))),
    open: async (node, start) => add(node, await open(setupOf(node, start)), start),
    node(node) {
      const cache = up.get(node);
      if (cache === undefined) throw new Error(`${node} is down`);
      return cache;
    },
    diskOf: (node) => disks.get(node),
    crash(...crashed) {
      for (const node of crashed) {
        network.leave(node);
        up.delete(node);
      }
      return Promise.all(started.filter(({ self }) => crashed.includes(self)).map((cache) => cache.stop()));
    },
    stop: () => Promise.all(started.map((cache) => cache.stop())),
  };
}
