/** A small cluster on the clock of a machine, which may pause. */
import { ms } from "@phyxius/clock";
import type { Cache } from "../../../../src/index.ts";
import type { InMemoryNetwork } from "../../../../src/wire/transport/in-memory-transport.ts";
import { type FuzzCall, createPick, isFailure, must } from "../../workload/api/api-call.ts";
import { watchTimers } from "./deadlines.ts";
import { createTestCluster, type NodeOptions } from "./test-cluster.ts";

const NODES = ["a", "b", "c"] as const;

export interface OwnCluster {
  readonly network: InMemoryNetwork;
  readonly caches: readonly [Cache, Cache, Cache];
  /** The node has crashed, and comes back with nothing in its memory. */
  readonly restart: (node: string) => Cache;
}

/**
 * Stops all nodes when the work is done. They share the machine, and so its clock. Nothing goes wrong there but what the work
 * does, so no operation may fail that it does not expect to.
 */
export async function withOwnCluster<Result>(
  { clock, id }: Pick<FuzzCall, "clock" | "id">,
  options: NodeOptions,
  work: (cluster: OwnCluster) => Promise<Result>,
): Promise<Result> {
  const { network, create, stop } = createTestCluster({
    start: "new",
    ...options,
    nodes: NODES,
    clock,
    pick: createPick(id),
  });
  const caches = [create("a"), create("b"), create("c")] as const;
  const endWatch = watchTimers(clock);
  try {
    return await work({ network, caches, restart: (node) => create(node, { start: "rejoin" }) });
  } catch (error) {
    // If the machine stood still, the watch may come next.
    await clock.sleep(ms(1));
    must(!isFailure(error) || !endWatch(), `in a small cluster, an operation ended with ${String(error)}`);
    throw error;
  } finally {
    endWatch();
    await stop();
  }
}
