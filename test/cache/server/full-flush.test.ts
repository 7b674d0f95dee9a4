import { expect, onTestFinished, test } from "vitest";
import { connectRaw } from "../../support/raw-client.ts";
import { serveCluster } from "../../support/served-cluster.ts";

test.each(["0", "1"])("FLUSHALL makes room on a node that database %s has filled", async (database) => {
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
