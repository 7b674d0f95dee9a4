/** A small cluster in a virtual time of its own. */
import type { Cache } from "../../../../src/index.ts";
import type { CacheSetup } from "../../../../src/node/setup.ts";
import type { InMemoryNetwork } from "../../../../src/wire/transport/in-memory-transport.ts";
import type { Transport } from "../../../../src/wire/transport/transport.ts";
import { messageTypeOf } from "../../../../src/wire/message-kind.ts";
import { failedByItself } from "../../monitors/failure-events.ts";
import type { RandomInt } from "./random.ts";
import { FakeDisk } from "./fake-disk.ts";
import { createTestCluster, type NodeOptions } from "./test-cluster.ts";
import { createVirtualTime, type VirtualTime } from "./virtual-time.ts";

export const POLICIES: readonly string[] = ["abd", "quorum", "paxos", "async-primary"];
/** The policies that keep every confirmed write while a minority of the replicas fails. */
export const SAFE_POLICIES: readonly string[] = ["abd", "quorum", "paxos"];
const NODES = ["a", "b", "c"];
/** Nodes that do more than this at one moment would go on for ever. */
const STIRS_MAX = 200_000;

export interface TimedCluster extends VirtualTime {
  readonly network: InMemoryNetwork;
  /** In the order of their names. */
  readonly caches: readonly [Cache, Cache, Cache, ...Cache[]];
  /** Kills these nodes at once, and starts them with an empty memory. They keep their journals, unless they "rejoin". */
  readonly restart: (nodes: readonly string[], start?: CacheSetup["start"]) => Promise<readonly Cache[]>;
}

export interface TimedOptions extends NodeOptions {
  /** Three or more. */
  readonly nodes?: readonly string[];
  /** Nodes have a journal, and each sync takes so long. */
  readonly syncMs?: number | undefined;
  /** The limits of single nodes, in place of the usual ones. */
  readonly limitsOf?: Readonly<Record<string, CacheSetup["limits"]>>;
}

/** Returns the problem that the work returns or throws, or null. Stops all nodes. */
export async function inTimedCluster(
  pick: RandomInt,
  options: TimedOptions,
  work: (cluster: TimedCluster) => Promise<string | null | void>,
): Promise<string | null> {
  const { nodes = NODES, syncMs, limitsOf, connect, ...setup } = options;
  const time = createVirtualTime();
  const { clock, pass, stir, drive } = time;
  let crash: string | null = null;

  function guarded(plain: Transport): Transport {
    function send(to: string, frame: Uint8Array): void {
      stir();
      if (time.stirsAtOnce() < STIRS_MAX) plain.send(to, frame);
      else crash ??= `no time passed, and ${plain.self} sent ${to} one ${messageTypeOf(frame)} after another`;
    }
    return connect?.({ ...plain, send }, clock) ?? { ...plain, send };
  }

  const cluster = createTestCluster({ ...setup, nodes, clock, pick, connect: guarded });

  async function open(node: string, start: CacheSetup["start"]): Promise<Cache> {
    const kept = start === undefined ? cluster.diskOf(node)?.safe : undefined;
    const cache = await cluster.open(node, {
      start,
      hidesStarts: start === undefined,
      limits: limitsOf?.[node] ?? setup.limits,
      ...(syncMs !== undefined && { disk: new FakeDisk(kept, () => pass(syncMs)) }),
    });
    cache.subscribe((event) => void (crash ??= failedByItself(event)));
    return cache;
  }

  const restart: TimedCluster["restart"] = async (killed, start) => {
    await cluster.crash(...killed);
    await pass(1);
    return Promise.all(killed.map((node) => open(node, start)));
  };

  const working = Promise.all(nodes.map((node) => open(node, "new"))).then((caches) =>
    work({ ...time, network: cluster.network, caches: caches as [Cache, Cache, Cache], restart }),
  );
  const failure = await drive(working);
  const stopFailure = await drive(cluster.stop());
  const problem = crash ?? failure ?? stopFailure;
  return problem === null ? null : `in a small cluster with ${JSON.stringify(options)}: ${problem}`;
}
