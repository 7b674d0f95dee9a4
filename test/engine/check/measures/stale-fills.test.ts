import { expect, test } from "vitest";
import { measuring, planWith } from "./measured-run.ts";

/** The nodes fill the same key at about the same time, and slow replication lets older fills be read. */
function staleHitsWith(mix: object): Promise<number | null> {
  const plan = planWith("quorum(read=1,write=1)", {
    network: { latency: { kind: "constant", delay: "200ms" } },
    origin: { concurrency: 9, serviceTime: "10ms" },
    application: { reads: "cache-aside" },
    workload: { rate: 50, clients: 3, keys: 1, mix },
    phases: { safety: "2s", settle: "1s" },
  });
  return measuring(plan).then((measure) => measure("stale-hits"));
}

test("no hit is stale while the origin never changes", async () => {
  expect(await staleHitsWith({ get: 1 })).toBe(0);
});

test("a hit is stale after a write to the origin has invalidated its value on another node", async () => {
  expect(await staleHitsWith({ get: 9, set: 1 })).toBeGreaterThan(0.1);
});
