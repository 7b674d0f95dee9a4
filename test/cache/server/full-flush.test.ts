import { once } from "node:events";
import { describe, expect, onTestFinished, test } from "vitest";
import { connectRaw } from "../../support/raw-client.ts";
import { serveCluster } from "../../support/served-cluster.ts";
import type { Cache } from "../../../src/index.ts";
import { NO_HOOKS } from "../../../src/base/hooks.ts";

test.each(["0", "1"])("FLUSHALL frees capacity on a node that database %s has filled", async (database) => {
  const cluster = await serveCluster(1, { limits: { bytesMax: 100 } });
  const client = await connectRaw(cluster.ports[0] as number);
  onTestFinished(() => {
    client.socket.destroy();
    return cluster.stop();
  });
  await client.ask("SELECT", database);
  await client.ask("SET", "a", "v".repeat(100));
  expect(await client.ask("SET", "b", "v")).toMatch(/^-OOM/);
  expect(await client.ask("FLUSHALL")).toBe("+OK\r\n");
  expect(await client.ask("SET", "b", "v")).toBe("+OK\r\n");
  expect(await client.ask("DBSIZE")).toBe(":1\r\n");
});

test("a bulk flush aborts watches, notifies tracking clients, and keeps other databases", async () => {
  const cluster = await serveCluster(3, {
    hooks: { ...NO_HOOKS, sizes: { recordsPerStep: 8 } },
    timing: { deadlineMs: 60_000 },
  });
  const connect = (place: number) => connectRaw(cluster.ports[place] as number);
  const [flushing, watching, tracking] = await Promise.all([connect(0), connect(1), connect(2)]);
  onTestFinished(() => {
    for (const { socket } of [flushing, watching, tracking]) socket.destroy();
    return cluster.stop();
  });
  await flushing.ask("MSET", ...Array.from({ length: 40 }, (_, index) => String(index)));
  await cluster.caches[0]?.namespace("db1").set("a", "kept");
  await watching.ask("WATCH", "0");
  await tracking.ask("HELLO", "3");
  await tracking.ask("CLIENT", "TRACKING", "ON");
  await tracking.ask("GET", "2");
  const pushed = once(tracking.socket, "data");

  expect(await flushing.ask("FLUSHDB")).toBe("+OK\r\n");
  expect(cluster.caches[0]?.members().epoch).toBeGreaterThan(1000);
  expect(String(await pushed)).toContain("invalidate");
  expect(await watching.ask("DBSIZE")).toBe(":0\r\n");
  await flushing.ask("SET", "0", "1");
  await watching.ask("MULTI");
  await watching.ask("SET", "0", "late");
  expect(await watching.ask("EXEC")).toBe("*-1\r\n");
  expect(await cluster.caches[1]?.namespace("db1").get("a")).toBe("kept");
});

const STALE = { ttlMs: 1, staleMs: 600_000 };

async function servedNodes(count: number, clientOf = count - 1) {
  const cluster = await serveCluster(count, { timing: { deadlineMs: 60_000 } });
  const client = await connectRaw(cluster.ports[clientOf] as number);
  onTestFinished(() => {
    client.socket.destroy();
    return cluster.stop();
  });
  return { cache: cluster.caches[0] as Cache, client };
}

describe.each([["FLUSHALL"], ["DEL", "k"], ["GETDEL", "k"], ["DELEX", "k"]])("%s", (...words) => {
  test.each([1, 3])("removes a stale value from %i nodes", async (count) => {
    const { cache, client } = await servedNodes(count);
    await cache.getOrLoad("k", () => "old", STALE);
    await expect.poll(() => cache.get("k")).toBeUndefined();
    await client.ask(...words);
    expect(await cache.getOrLoad("k", () => "new", STALE)).toBe("new");
  });

  test("keeps a running load from storing its result", async () => {
    const { cache, client } = await servedNodes(1);
    await cache.getOrLoad("k", () => client.ask(...words));
    expect(await cache.get("k")).toBeUndefined();
  });
});

// At most one of the two nodes grants the turn to load the key, so the other knows of no load.
test.each([1, 2])("FLUSHALL through peer %i stops a load on another node", async (peer) => {
  const { cache, client } = await servedNodes(3, peer);
  await cache.getOrLoad("k", () => client.ask("FLUSHALL"));
  expect(await cache.get("k")).toBeUndefined();
});
