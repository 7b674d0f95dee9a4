import { expect, test } from "vitest";
import { type Policy, policyNamed } from "../../src/index.ts";
import type { PolicyKit } from "../../src/replication/policy-kit.ts";
import { createCluster } from "./cluster.ts";

const quorum = policyNamed("quorum") as Policy;
const STAMPS_PER_MS = 1024;

test("under quorum, a set during a load is not overwritten by it, even if an old tombstone with a future timestamp reappears", async () => {
  const kits: PolicyKit[] = [];
  const policy: Policy = { ...quorum, create: (kit) => (kits.push(kit), quorum.create(kit)) };
  const cluster = createCluster(3, { policy });
  await cluster.await(cluster.node("n1").get("k"));
  const nowMs = (kits[0] as PolicyKit).clock.now().wallMs;
  // The clock of an earlier writer was ahead.
  const version = { counter: (Math.floor(nowMs) + 400) * STAMPS_PER_MS, node: "n3", incarnation: 1 };
  for (const { store } of kits) store.noteForgotten(version.counter + 1);

  async function load(): Promise<string> {
    // Repair brings back a deletion that the replicas had forgotten.
    for (const { store } of kits)
      store.apply({ key: "k", version, value: null, expireAtMs: nowMs, operation: 1 });
    await cluster.node("n2").set("k", "written");
    return "loaded";
  }

  await cluster.await(cluster.node("n1").getOrLoad("k", load));
  expect(await cluster.await(cluster.node("n3").get("k"))).toBe("written");
  await cluster.stop();
});
