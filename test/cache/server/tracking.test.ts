import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { connectRaw, type RawClient } from "../../support/raw-client.ts";
import { type ComparedServer, comparedServers } from "../../support/compared-servers.ts";
import { serveCluster } from "../../support/served-cluster.ts";

/**
 * What clients say, `a> GET k`, and what Redis 7.0.15 sends them after that, `a< "$1\r\n2\r\n"`. `{c}` is the
 * id of a client.
 */
const file = fileURLToPath(new URL("tracking.txt", import.meta.url));
const lines = readFileSync(file, "utf8")
  .split("\n")
  .filter((line) => line !== "");

type Names = "a" | "b" | "c";

async function connect(ports: Readonly<Record<Names, number>>): Promise<{
  readonly clients: Readonly<Record<Names, RawClient>>;
  readonly withIds: (text: string) => string;
}> {
  const [a, b, c] = await Promise.all([ports.a, ports.b, ports.c].map(connectRaw));
  const clients = { a, b, c } as Record<Names, RawClient>;
  const id = (await clients.c.ask("CLIENT", "ID")).slice(1, -2);
  return { clients, withIds: (text) => text.replaceAll("{c}", id) };
}

/** Each server tells its own version. */
function known(reply: string): string {
  return reply.startsWith("%7") ? "hello" : reply;
}

/** In RESP3, or as a message of the channel that RESP2 uses for it. */
function isPushed(reply: string): boolean {
  return reply.startsWith(">") || reply.startsWith("*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n");
}

// These comparisons and the NOLOOP test below mostly wait for the servers, so they run concurrently.
describe.concurrent.each(comparedServers)("client-side caching against %s", (_, start) => {
  let cluster: ComparedServer;
  beforeAll(async () => {
    cluster = await start();
  });
  afterAll(() => cluster.stop());

  test("sends the same invalidations as Redis, in the same order", async () => {
    const [one = 0, other = one] = cluster.ports;
    const { clients, withIds } = await connect({ a: one, b: other, c: other });
    const early: Readonly<Record<Names, string[]>> = { a: [], b: [], c: [] };

    /**
     * The next answer, or the message that is expected. Each node that holds a key reports its change. So
     * with several nodes a message may come once more, and before or after an answer.
     */
    async function heard(name: Names, expected: string): Promise<string> {
      const place = early[name].indexOf(expected);
      if (place >= 0) return early[name].splice(place, 1)[0] as string;
      for (;;) {
        const reply = known(await clients[name].next());
        if (cluster.ports.length === 1 || reply === expected || !isPushed(reply)) return reply;
        early[name].push(reply);
      }
    }

    for (const [at, line] of lines.entries()) {
      const name = line[0] as Names;
      const text = line.slice(3);
      if (line[1] === ">") clients[name].write(`${withIds(text)}\r\n`);
      else {
        const expected = withIds(JSON.parse(text) as string);
        expect(await heard(name, expected), `line ${at + 1}: ${line}`).toBe(expected);
      }
    }
    for (const { socket } of Object.values(clients)) socket.destroy();
  });
});

test.concurrent("with NOLOOP, a client still gets an invalidation when its own value expires", async () => {
  // Enabling expiry notifications makes the node sweep for expired values more often.
  const cluster = await serveCluster(1, { notifyKeyspaceEvents: "x" });
  const client = await connectRaw(cluster.ports[0] as number);
  for (const command of ["HELLO 3", "CLIENT TRACKING ON BCAST NOLOOP", "SET k 1 PX 1"])
    await client.ask(...command.split(" "));
  const next = await client.next();
  await cluster.stop();
  expect(next).toBe(">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nk\r\n");
});

test("CLIENT TRACKING rejects a REDIRECT to a client of another node", async () => {
  const cluster = await serveCluster(3);
  const [one, other] = await Promise.all(cluster.ports.slice(0, 2).map(connectRaw));
  const id = (await other?.ask("CLIENT", "ID"))?.slice(1, -2) ?? "";
  expect(await one?.ask("CLIENT", "TRACKING", "ON", "REDIRECT", id)).toBe(
    "-ERR The client ID you want redirect to does not exist\r\n",
  );
  for (const client of [one, other]) client?.socket.destroy();
  await cluster.stop();
});

test("a key read inside a script or a writing transaction is invalidated at once", async () => {
  const cluster = await serveCluster(1);
  const client = await connectRaw(cluster.ports[0] as number);
  const reported = ">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nk\r\n";
  await client.ask("HELLO", "3");
  await client.ask("CLIENT", "TRACKING", "ON");
  expect(await client.ask("EVAL", "return redis.call('GET', KEYS[1])", "1", "k")).toBe("_\r\n");
  expect(await client.next()).toBe(reported);
  for (const words of [["MULTI"], ["SET", "k", "1"], ["GET", "k"]]) await client.ask(...words);
  expect(await client.ask("EXEC")).toBe("*2\r\n+OK\r\n$1\r\n1\r\n");
  expect(await client.next()).toBe(reported);
  expect(await client.ask("PING")).toBe("+PONG\r\n");
  client.socket.destroy();
  await cluster.stop();
});

test.each([
  ["a whole transaction", "OPTIN", ["CLIENT CACHING YES", "MULTI", "SELECT 0", "GET k", "EXEC"]],
  ["a command that fails, and no other", "OPTOUT", ["CLIENT CACHING NO", "GETRANGE k x y", "GET k"]],
  ["a command that is refused, and no other", "OPTOUT", ["CLIENT CACHING NO", "GET", "GET k"]],
])("CLIENT CACHING applies to %s", async (_name, mode, commands) => {
  const cluster = await serveCluster(1);
  const client = await connectRaw(cluster.ports[0] as number);
  for (const command of ["HELLO 3", `CLIENT TRACKING ON ${mode}`, ...commands, "SET k 1"]) {
    await client.ask(...command.split(" "));
  }
  const next = await client.ask("PING");
  client.socket.destroy();
  await cluster.stop();
  expect(next).toBe(">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nk\r\n");
});

test("BCAST without a prefix tracks all keys, even after an earlier BCAST with a prefix", async () => {
  const cluster = await serveCluster(1);
  const client = await connectRaw(cluster.ports[0] as number);
  for (const command of [
    "HELLO 3",
    "CLIENT TRACKING ON BCAST PREFIX a",
    "CLIENT TRACKING ON BCAST",
    "SET k 1",
  ]) {
    await client.ask(...command.split(" "));
  }
  const next = await client.ask("PING");
  client.socket.destroy();
  await cluster.stop();
  expect(next).toBe(">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nk\r\n");
});

test.each(
  ["paxos", "multi-paxos"].flatMap((policy) => [
    [policy, "in one message", "BCAST", ">2 $10 invalidate *2 $1 a $1 b "],
    [policy, "or not at all with NOLOOP", "BCAST NOLOOP", ""],
  ]),
)(
  "under %s, a BCAST client in database 9 gets invalidations for its own MSET %s",
  async (policy, _name, mode, expected) => {
    const cluster = await serveCluster(1, { policy });
    const client = await connectRaw(cluster.ports[0] as number);
    for (const command of ["HELLO 3", "SELECT 9", `CLIENT TRACKING ON ${mode}`, "MSET a 1 b 2"]) {
      await client.ask(...command.split(" "));
    }
    await cluster.caches[0]?.set("end", 1);
    let heard = "";
    while (!heard.includes("end")) heard += (await client.next()).replaceAll("\r\n", " ");
    client.socket.destroy();
    await cluster.stop();
    expect(heard).toBe(`${expected}>2 $10 invalidate *1 $3 end `);
  },
);

test("beyond tracking-table-max-keys the oldest keys are invalidated, and a script that only writes tracks none", async () => {
  const cluster = await serveCluster(1);
  const client = await connectRaw(cluster.ports[0] as number);
  const script = "EVAL redis.call('incr',KEYS[1]) 1 c";
  for (const command of [
    "HELLO 3",
    "CONFIG SET tracking-table-max-keys 1",
    "CLIENT TRACKING ON",
    script,
    "GET a",
    "GET b",
  ]) {
    expect(await client.ask(...command.split(" "))).not.toContain("invalidate");
  }
  const next = await client.next();
  client.socket.destroy();
  await cluster.stop();
  expect(next).toBe(">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\na\r\n");
});

test("a tracking client gets tracking-redir-broken once its redirect target has quit", async () => {
  const cluster = await serveCluster(1);
  const port = cluster.ports[0] as number;
  const { clients, withIds } = await connect({ a: port, b: port, c: port });
  clients.c.socket.allowHalfOpen = true;
  for (const command of ["HELLO 3", withIds("CLIENT TRACKING ON REDIRECT {c}"), "GET k"])
    await clients.a.ask(...command.split(" "));
  await clients.c.ask("QUIT");
  await clients.a.ask("SET", "k", "1");
  const next = await clients.a.ask("PING");
  clients.c.socket.destroy();
  await cluster.stop();
  expect(next).toContain("tracking-redir-broken");
});

test("FLUSHALL sends a tracking client an invalidation of the key it just read, and then the invalidate-all message", async () => {
  const cluster = await serveCluster(1);
  onTestFinished(() => cluster.stop());
  const [port = 0] = cluster.ports;
  const { a: reader, b: flusher } = (await connect({ a: port, b: port, c: port })).clients;
  await reader.ask("HELLO", "3");
  await reader.ask("CLIENT", "TRACKING", "ON");
  await reader.ask("GET", "absent");
  await flusher.ask("FLUSHALL");
  expect(await reader.next()).toBe(">2\r\n$10\r\ninvalidate\r\n*1\r\n$6\r\nabsent\r\n");
  expect(await reader.next()).toBe(">2\r\n$10\r\ninvalidate\r\n_\r\n");
});
