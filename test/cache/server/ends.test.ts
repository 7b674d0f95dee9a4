import { existsSync, readFileSync } from "node:fs";
import { createConnection } from "node:net";
import { type Clock, createSystemClock } from "@phyxius/clock";
import { expect, test, type TestContext, vi } from "vitest";
import { connectRaw, requestOf } from "../../support/raw-client.ts";
import { type ServedCluster, serveCluster } from "../../support/served-cluster.ts";

/** How connections end, and what is left of them and of their server. */

const TIMERS = "/proc/net/tcp";
/** In its column `tr`: the system will ask whether the other side is there. */
const KEEP_ALIVE = "02";

async function serveOne({ onTestFinished }: TestContext, options = {}): Promise<ServedCluster> {
  const cluster = await serveCluster(1, options);
  onTestFinished(() => cluster.stop());
  return cluster;
}

/** That of the system, and what waits for it. */
function createWatchedClock(): { readonly clock: Clock; readonly waiting: Set<unknown> } {
  const system = createSystemClock();
  const waiting = new Set<unknown>();
  const clock: Clock = {
    ...system,
    async sleep(durationMs) {
      const sleeper = {};
      waiting.add(sleeper);
      await system.sleep(durationMs);
      waiting.delete(sleeper);
    },
    interval(periodMs, tick) {
      const timer = system.interval(periodMs, tick);
      waiting.add(timer);
      return {
        cancel() {
          waiting.delete(timer);
          timer.cancel();
        },
      };
    },
  };
  return { clock, waiting };
}

test("a stopped server leaves no timer that would keep the process alive", async (context) => {
  const { clock, waiting } = createWatchedClock();
  const cluster = await serveOne(context, { clock });
  const client = await connectRaw(cluster.ports[0] as number);
  await client.ask("PING");
  await cluster.servers[0]?.stop(60_000);
  await vi.waitFor(() => expect(waiting.size).toBe(0), 500);
});

test.concurrent(
  "stopping a server does not wait for an idle client that keeps its connection half open",
  async (context) => {
    const cluster = await serveOne(context);
    const socket = createConnection({
      port: cluster.ports[0] as number,
      host: "127.0.0.1",
      allowHalfOpen: true,
    });
    const replied = new Promise((resolve) => socket.once("data", resolve));
    socket.write("PING\r\n");
    await replied;
    await cluster.servers[0]?.stop(60_000);
    socket.destroy();
  },
);

test.concurrent(
  "a slow reader that sends more commands after QUIT receives all replies up to QUIT",
  async (context) => {
    const cluster = await serveOne(context);
    const client = await connectRaw(cluster.ports[0] as number);
    await client.ask("SET", "k", "v".repeat(1_000_000));
    client.socket.pause();
    const more = Array<Buffer>(200_000).fill(requestOf(["PING"]));
    client.write(
      Buffer.concat([requestOf(["GET", "k"]), requestOf(["GET", "k"]), requestOf(["QUIT"]), ...more]),
    );
    await new Promise((resolve) => setTimeout(resolve, 1000));
    client.socket.resume();
    for (const length of [1_000_012, 1_000_012, 5]) expect((await client.next()).length).toBe(length);
  },
);

test.runIf(existsSync(TIMERS))("client connections have TCP keep-alive enabled", async (context) => {
  const cluster = await serveOne(context);
  const [port = 0] = cluster.ports;
  const client = await connectRaw(port);
  await client.ask("PING");
  const hex = (of: number | undefined): string => (of ?? 0).toString(16).toUpperCase().padStart(4, "0");
  const connection = new RegExp(`:${hex(port)} \\w+:${hex(client.socket.localPort)} \\w+ \\w+:\\w+ (\\w+):`);
  await vi.waitFor(() => expect(connection.exec(readFileSync(TIMERS, "utf8"))?.[1]).toBe(KEEP_ALIVE), 30_000);
  client.socket.destroy();
});
