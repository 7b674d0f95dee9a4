import { afterEach, expect, test, vi } from "vitest";
import { type Cache, createCache } from "../../../src/index.ts";
import { createNodeSockets, startServer } from "../../../src/server/index.ts";
import { connectRaw, type RawClient } from "../../support/raw-client.ts";
import { serveCluster } from "../../support/served-cluster.ts";

const started: { stop(): Promise<unknown> }[] = [];
afterEach(async () => {
  for (const each of started.splice(0).toReversed()) await each.stop();
});

async function clientOf(port: number | undefined, ...commands: string[]): Promise<RawClient> {
  const client = await connectRaw(port as number);
  for (const command of commands) await client.ask(...command.split(" "));
  return client;
}

/** Its channel and its message. */
async function nextEvent(subscriber: RawClient): Promise<string> {
  const lines = (await subscriber.next()).split("\r\n");
  return `${lines.at(-4)} ${lines.at(-2)}`;
}

test("an expiry is announced once across three replicas, and not for a deleted or flushed key", async () => {
  const cluster = await serveCluster(3, { notifyKeyspaceEvents: "Ex" });
  started.push(cluster);
  const subscriber = await clientOf(cluster.ports[1], "PSUBSCRIBE *");
  await clientOf(
    cluster.ports[0],
    "SET a 1 PX 1",
    "SET deleted 1",
    "DEL deleted",
    "SELECT 2",
    "SET flushed 1 PX 400",
    "FLUSHDB",
    "SET b 1 PX 700",
  );
  expect([await nextEvent(subscriber), await nextEvent(subscriber)].toSorted()).toEqual([
    "__keyevent@0__:expired a",
    "__keyevent@2__:expired b",
  ]);
  expect(await subscriber.ask("PING")).toContain("pong");
  expect(await (await clientOf(cluster.ports[0])).ask("INFO", "stats")).toMatch(/expired_keys:[1-3]\r/);
});

test("evictions and misses produce keyspace notifications", async () => {
  const cache = createCache({ policy: "paxos", eviction: "lru", limits: { recordsMax: 2 } });
  const server = await startServer({
    cache,
    sockets: createNodeSockets(),
    port: 0,
    notifyKeyspaceEvents: "Kem",
  });
  started.push(cache, server);
  const subscriber = await clientOf(server.endpoint.port, "PSUBSCRIBE *");
  await clientOf(server.endpoint.port, "SET a 1", "SET b 1", "SET c 1", "GET a");
  expect([await nextEvent(subscriber), await nextEvent(subscriber)]).toEqual([
    "__keyspace@0__:a evicted",
    "__keyspace@0__:a keymiss",
  ]);
});

test("a server that starts later adopts notify-keyspace-events, and an unknown flag is rejected", async () => {
  const cluster = await serveCluster(2);
  started.push(cluster);
  await cluster.servers[1]?.stop();
  const first = await clientOf(cluster.ports[0], "CONFIG SET notify-keyspace-events KA");
  expect(await first.ask("CONFIG", "SET", "notify-keyspace-events", "K?")).toContain("Invalid event class");
  const options = { cache: cluster.caches[1] as Cache, sockets: createNodeSockets(), port: 0 };
  await expect(startServer({ ...options, notifyKeyspaceEvents: "K?" })).rejects.toThrow('got "K?"');
  const server = await startServer(options);
  started.push(server);
  const client = await clientOf(server.endpoint.port);
  await vi.waitFor(
    async () => expect(await client.ask("CONFIG", "GET", "notify-*")).toContain("\nAK\r"),
    10_000,
  );
});
