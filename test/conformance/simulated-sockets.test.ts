import type { NetworkOptions } from "../../sim/engine/world/network/network.ts";
import { createSimulatedSockets } from "../../sim/cache/adapter/sockets.ts";
import { describeSockets, type SocketsHarness } from "../support/sockets-conformance.ts";
import { worldHarness } from "../support/world-harness.ts";

const HOUR_US = 3_600_000_000;

/** The same conversations as over the operating system, on fresh machines in virtual time. */
function describeInWorld(name: string, network: Partial<NetworkOptions>, seed: number): void {
  async function run(converse: (registry: SocketsHarness) => Promise<void>): Promise<void> {
    const registry = worldHarness(["n1", "n2"], network, seed);
    let end: { readonly problem: unknown } | null = null;
    registry.at(1, () => {
      const [server, client] = ["n1", "n2"].map((machine) =>
        createSimulatedSockets(registry.env(machine).sockets),
      );
      if (server === undefined || client === undefined) throw new Error("there is a machine too few");
      converse({ server, client, host: "n1" }).then(
        () => (end = { problem: null }),
        (problem: unknown) => (end = { problem }),
      );
    });
    await registry.kernel.run(HOUR_US);
    const { problem } = (end ?? { problem: new Error("the conversation did not end") }) as {
      problem: unknown;
    };
    if (problem !== null) throw problem;
    if (registry.errors.length > 0) throw new Error(registry.errors.join("\n"));
  }
  describeSockets(name, { run });
}

describeInWorld("those of the simulated world", {}, 1);
for (const seed of [1, 2, 3]) {
  describeInWorld(
    `those of a bad network (seed ${seed})`,
    {
      latency: { kind: "exponential", minMs: 0, meanMs: 20 },
      loss: 0.2,
      duplicate: 0.2,
      reorder: 0.5,
      bytesPerSecond: 200_000,
    },
    seed,
  );
}
