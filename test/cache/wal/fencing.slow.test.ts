import { afterEach, expect, test } from "vitest";
import { policyNamed } from "../../../src/index.ts";
import { createDurableCluster, type DurableCluster } from "./durable-cluster.ts";

let cluster: DurableCluster;
afterEach(() => cluster.stop());

/** Writes "old" everywhere. Then, while n3 is down, deletes it and writes that many new keys. */
async function writeWithoutThird(policy: string, keys: number): Promise<void> {
  cluster = createDurableCluster(3, {
    policy: policyNamed(policy),
    eviction: "lru",
    limits: { recordsMax: 2, stubsMax: 12 },
    timing: { expiryMs: 100, repairMs: 200, healthMs: 200 },
  });
  await cluster.openAll();
  await cluster.await(cluster.node("n1").set("old", 1));
  await cluster.pass(100);
  cluster.crash("n3");
  await cluster.pass(2000);
  await cluster.await(cluster.node("n1").delete("old"));
  for (let key = 1; key <= keys; key++) {
    await cluster.await(cluster.node("n1").set(`k${key}`, key));
    await cluster.pass(400);
  }
}

test.each(["multi-paxos", "paxos", "abd", "quorum", "async-primary"])(
  "under %s, two nodes keep evicting, and the third returns as a replica without its old values",
  async (policy) => {
    await writeWithoutThird(policy, 24);
    expect(cluster.node("n1").getStateSnapshot().records.get("old")).toBeUndefined();
    await cluster.open("n3");
    await cluster.pass(2000);
    cluster.crash("n1");
    await cluster.pass(2000);
    const third = cluster.node("n3");
    expect(await cluster.await(third.get("old"))).not.toBe(1);
    expect(await cluster.await(third.get("k24"))).toBe(24);
  },
);

test("an absent node is not fenced while stubs have capacity", async () => {
  await writeWithoutThird("multi-paxos", 5);
  expect(cluster.node("n1").members().epoch).toBe(1);
});
