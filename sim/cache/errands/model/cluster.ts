/** The nodes of a drawn world, in one program. They share its clock, which the program can move for all of them at once. */
import { type Clock, ms } from "@phyxius/clock";
import { type Cache, createInMemoryNetwork, messageTypeOf } from "../../../../src/index.ts";
import { NO_HOOKS } from "../../../../src/hooks.ts";
import type { CacheSetup } from "../../../../src/setup.ts";
import type { InMemoryNetwork } from "../../../../src/transport/in-memory-transport.ts";
import type { Transport } from "../../../../src/transport/transport.ts";
import type { Gauge } from "../../../contract/accounts.ts";
import { createHoldings, type Holdings } from "../../holdings.ts";
import { type Shift, shifted } from "../slow-nodes.ts";
import { setupOf, type World } from "./world.ts";

export interface Cluster {
  readonly network: InMemoryNetwork;
  /** By how much the clocks of the nodes differ from that of the machine. */
  readonly shift: Shift;
  cacheOf(node: string): Cache;
  /** As the first node knows them. */
  members(): readonly string[];
  /** The node crashes, and comes back with nothing in its memory. */
  restart(node: string): void;
  /** What the node holds only while something is under way. */
  holdingsOf(node: string): readonly Gauge[];
  stop(): Promise<void>;
}

export interface ClusterOptions {
  readonly clock: Clock;
  readonly random: () => number;
  readonly createCache: (setup: CacheSetup) => Cache;
}

export function startCluster(world: World, { clock, random, createCache }: ClusterOptions): Cluster {
  const network = createInMemoryNetwork({ nodes: world.nodes, clock, latencyMs: ms(world.latencyMs) });
  const shift = { wallMs: 0, monoMs: 0 };
  const running = new Map<string, { readonly cache: Cache; readonly holdings: Holdings }>();
  const stopping: Promise<void>[] = [];

  function start(node: string, kind: CacheSetup["start"]): void {
    const holdings = createHoldings();
    const former = running.get(node);
    const cache = createCache({
      ...setupOf(world),
      start: kind,
      transport: world.losesInvalidations ? withoutInvalidations(network.join(node)) : network.join(node),
      clock: shifted(clock, shift),
      random,
      hooks: { ...NO_HOOKS, sizes: world.sizes, holds: holdings.add },
    });
    running.set(node, { cache, holdings });
    // The network has forgotten it already, so nobody hears what it says last.
    if (former !== undefined) stopping.push(former.cache.stop());
  }

  for (const node of world.nodes) start(node, "new");
  const cacheOf = (node: string): Cache => running.get(node)?.cache as Cache;
  return {
    network,
    shift,
    cacheOf,
    members: () =>
      cacheOf(world.nodes[0] as string)
        .members()
        .members.map(({ id }) => id),
    restart: (node) => start(node, "rejoin"),
    holdingsOf: (node) => running.get(node)?.holdings.gauges(world.nodes.length) ?? [],
    async stop() {
      await Promise.all([...stopping, ...[...running.values()].map(({ cache }) => cache.stop())]);
    },
  };
}

function withoutInvalidations(transport: Transport): Transport {
  return {
    ...transport,
    send(to, frame) {
      if (messageTypeOf(frame) !== "invalidate") transport.send(to, frame);
    },
  };
}
