import { afterEach, describe, expect, test } from "vitest";
import { type Cache, InvalidArgumentError, NotSupportedError, policyNamed } from "../../../src/index.ts";
import { type Cluster, createCluster } from "../cluster.ts";

let cluster: Cluster;
afterEach(() => cluster.stop());

function start(policy = "paxos"): Cache {
  cluster = createCluster(4, { latencyMs: 10, policy: policyNamed(policy) });
  return cluster.node("n1");
}

function settled<T>(work: Promise<T>): Promise<T> {
  return cluster.await(work);
}

describe("cache.update", () => {
  test("loses no concurrent update from any node, and returns each caller's own result", async () => {
    start();
    const options = { deadlineMs: 30_000 };
    const all = cluster.names.flatMap((name) => Array.from({ length: 10 }, () => cluster.node(name)));
    const adding = all.map((cache) => cache.update<number>("k", (sum = 0) => sum + 1, undefined, options));
    const sums = await settled(Promise.all(adding));
    expect(sums.toSorted((a, b) => Number(a) - Number(b))).toEqual(all.map((_, place) => place + 1));
    expect(await settled(cluster.node("n3").get("k"))).toBe(all.length);
  });

  test.each(["paxos", "multi-paxos"])("deletes a stale value and stops a load, under %s", async (policy) => {
    const cache = start(policy);
    const changeIfPresent = () => cluster.node("n2").update<number>("k", (held) => held && held + 1);
    await settled(cache.getOrLoad("k", () => changeIfPresent().then(() => 1)));
    expect(await settled(cache.get("k"))).toBeUndefined();

    const options = { ttlMs: 1, staleMs: 60_000 };
    await settled(cache.getOrLoad("k", () => 2, options));
    await settled(changeIfPresent());
    expect(await settled(cache.getOrLoad("k", () => 3, options))).toBe(3);
  });

  test("keeps the remaining TTL unless a new TTL is given", async () => {
    const cache = start();
    await settled(cache.set("k", { count: 1 }, 5000));
    await cluster.pass(2000);
    // What is changed in place counts as well.
    const add = (value: { count: number } = { count: 0 }) => {
      value.count++;
      return value;
    };
    expect(await settled(cluster.node("n2").update("k", add))).toEqual({ count: 2 });
    const leftMs = await settled(cache.remainingMs("k"));
    expect(leftMs).toBeGreaterThan(2500);
    expect(leftMs).toBeLessThan(3000);
    await settled(cache.update("k", add, 10_000));
    await cluster.pass(5000);
    expect(await settled(cache.get("k"))).toEqual({ count: 3 });
    await cluster.pass(5000);
    expect(await settled(cache.update("k", add))).toEqual({ count: 1 });
  });

  test("deletes the key on undefined, and keeps the version if the value is unchanged", async () => {
    const cache = start();
    expect(await settled(cache.update("k", (value) => value))).toBeUndefined();
    await settled(cache.set("k", "v"));
    const before = await settled(cache.lookup("k"));
    expect(await settled(cache.update("k", (value) => value))).toBe("v");
    expect(await settled(cache.lookup("k"))).toMatchObject({
      version: (before as { version: string }).version,
    });
    expect(await settled(cache.update("k", () => undefined))).toBeUndefined();
    expect((await settled(cache.lookup("k"))).status).toBe("miss");
  });

  test("throws what the function throws, and changes nothing", async () => {
    const cache = start();
    await settled(cache.set("k", "v"));
    const problem = new Error("no such seat");
    const refuse = (): never => {
      throw problem;
    };
    await expect(settled(cache.update("k", refuse))).rejects.toBe(problem);
    await expect(settled(cache.update("k", async () => "w"))).rejects.toThrow(/is an await missing/);
    expect(await settled(cache.get("k"))).toBe("v");
    expect(cache.getStats().policyErrors).toBeUndefined();
  });

  test("treats a value whose tag was deleted as missing, and keeps the tags of a live value", async () => {
    const cache = start();
    await settled(cache.set("old", 1, 60_000, { tags: ["t"] }));
    await settled(cache.deleteTag("t"));
    await settled(cache.set("new", 1, 60_000, { tags: ["t"] }));
    const add = (value = 0): number => value + 1;
    expect(await settled(cluster.node("n2").update("old", add))).toBe(1);
    expect(await settled(cluster.node("n2").update("new", add))).toBe(2);
    await settled(cache.deleteTag("t"));
    expect(await settled(cache.get("old"))).toBe(1);
    expect(await settled(cache.get("new"))).toBeUndefined();
  });

  test("logs a started and a completed audit entry, and throws NotSupportedError under abd", async () => {
    const cache = start();
    await settled(cache.update("k", () => 1));
    expect(cache.getAuditLog({ type: "cache.update" }).map(({ type }) => type)).toEqual([
      "cache.update.started",
      "cache.update.completed",
    ]);
    await cluster.stop();
    await expect(start("abd").update("k", () => 1)).rejects.toThrow(NotSupportedError);
  });
});

describe("increment", () => {
  test("starts from zero and adds any amount, in a namespace too", async () => {
    const cache = start();
    expect(await settled(cache.increment("k"))).toBe(1);
    expect(await settled(cluster.node("n2").increment("k", 0.5))).toBe(1.5);
    expect(await settled(cluster.node("n3").increment("k", -2))).toBe(-0.5);
    const visits = cache.namespace("visits");
    expect(await settled(visits.increment("k"))).toBe(1);
    await settled(visits.clear());
    expect(await settled(visits.increment("k"))).toBe(1);
  });

  test("rejects NaN, a non-numeric value, and a sum beyond the safe integer range", async () => {
    const cache = start();
    await settled(cache.set("text", "7"));
    await settled(cache.set("large", Number.MAX_SAFE_INTEGER));
    await expect(cache.increment("k", Number.NaN)).rejects.toThrow(InvalidArgumentError);
    await expect(settled(cache.increment("text"))).rejects.toThrow(/"text" is no number but "7"/);
    await expect(settled(cache.increment("large"))).rejects.toThrow(/cannot be counted exactly/);
    expect(await settled(cache.get("large"))).toBe(Number.MAX_SAFE_INTEGER);
  });
});
