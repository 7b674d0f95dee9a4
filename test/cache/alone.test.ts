import { afterEach, expect, test } from "vitest";
import type { Clock } from "@phyxius/clock";
import { createCache, policyNamed } from "../../src/index.ts";
import { STORED } from "../../src/operations/writes.ts";
import { type Cluster, createCluster } from "./cluster.ts";

let cluster: Cluster;
afterEach(() => cluster.stop());

test("what a node has done alone is there for those who join it, and goes on from there", async () => {
  cluster = createCluster(3, { policy: policyNamed("paxos"), members: ["n1"] });
  const cache = cluster.node("n1");
  const add = async (through: string): Promise<number> => {
    const summing = cluster.node(through).increment("n");
    return cluster.await(summing);
  };
  expect([await add("n1"), await add("n1")]).toEqual([1, 2]);
  await cluster.await(cache.set("k", "v"));
  expect(cache.peek("k")?.value).toBe("v");
  await cluster.await(cache.changeMembers({ add: ["n2", "n3"] }));
  const sums = await Promise.all(["n1", "n2", "n3"].flatMap((name) => [add(name), add(name)]));
  expect(sums.toSorted((a, b) => a - b)).toEqual([3, 4, 5, 6, 7, 8]);
  expect(await cluster.await(cluster.node("n3").get("k"))).toBe("v");
  await cluster.await(cache.changeMembers({ drain: ["n1"] }));
  // It owns nothing any more, whatever it still holds.
  await cluster.await(cluster.node("n2").set("k", "w"));
  expect(cache.peek("k")).toBeUndefined();
});

test("a node that has stopped tells nothing, though it was alone", async () => {
  cluster = createCluster(1, { policy: policyNamed("paxos") });
  const cache = cluster.node("n1");
  await cluster.await(cache.set("k", "v"));
  await cache.stop();
  expect(() => cache.peek("k")).toThrow("stopped");
  await expect(cache.get("k")).rejects.toThrow("stopped");
});

test("a node stores at once what no other node owns, with all that is notified of a write, and says so", async () => {
  cluster = createCluster(3, { policy: policyNamed("paxos"), members: ["n1"] });
  const cache = cluster.node("n1");
  expect(cache.set("k", "v")).toBe(STORED);
  expect(cache.peek("k")?.value).toBe("v");
  expect(cache.getAuditLog().map(({ type }) => type)).toEqual(["cache.set.started", "cache.set.completed"]);
  expect(cache.getStats()).toMatchObject({ writes: 1, latencies: { set: { count: 1 } } });
  await expect(cache.set("k", undefined)).rejects.toMatchObject({ code: "invalid-value" });
  await cluster.await(cache.changeMembers({ add: ["n2", "n3"] }));
  const writing = cache.set("k", "w");
  expect(writing).not.toBe(STORED);
  await cluster.await(writing);
});

test("a node gives no value that has ended while others had their turn", async () => {
  let isBusy = false;
  const giveWay = () => (isBusy ? Promise.resolve().then(() => cluster.clock.advanceBy(200)) : null);
  cluster = createCluster(1, {
    policy: policyNamed("paxos"),
    create: (setup) => createCache({ ...setup, clock: { ...(setup.clock as Clock), giveWay } }),
  });
  const cache = cluster.node("n1");
  await cluster.await(cache.set("k", "v", 100));
  isBusy = true;
  const { monoMs } = cluster.clock.now();
  let value: unknown;
  while (cluster.clock.now().monoMs === monoMs) value = await cache.get("k");
  expect(value).toBeUndefined();
});
