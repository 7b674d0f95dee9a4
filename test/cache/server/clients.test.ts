import { afterEach, describe, expect, test } from "vitest";
import { connectRaw, type RawClient } from "../../support/raw-client.ts";
import { type ServedCluster, serveCluster } from "../../support/served-cluster.ts";

let cluster: ServedCluster;
const clients: RawClient[] = [];
afterEach(async () => {
  for (const { socket } of clients.splice(0)) socket.destroy();
  await cluster.stop();
});

async function connect(count: number): Promise<readonly RawClient[]> {
  cluster = await serveCluster(1);
  const [port = 0] = cluster.ports;
  clients.push(...(await Promise.all(Array.from({ length: count }, () => connectRaw(port)))));
  return clients;
}

/** What comes within a moment; null for nothing. */
function soon(reply: Promise<string>): Promise<string | null> {
  return Promise.race([reply, new Promise<null>((resolve) => setTimeout(resolve, 50, null))]);
}

describe("CLIENT PAUSE", () => {
  test("with WRITE blocks a writer's commands until UNPAUSE, in order, but not other readers", async () => {
    const [admin, writer, reader] = (await connect(3)) as [RawClient, RawClient, RawClient];
    expect(await admin.ask("CLIENT", "PAUSE", "1000000", "WRITE")).toBe("+OK\r\n");
    await writer.ask("MULTI");
    expect(await writer.ask("SET", "a", "1")).toBe("+QUEUED\r\n");
    const written = writer.ask("EXEC");
    const read = writer.ask("GET", "a");
    expect(await soon(written)).toBeNull();
    expect(await reader.ask("GET", "a")).toBe("$-1\r\n");
    expect(await admin.ask("CLIENT", "UNPAUSE")).toBe("+OK\r\n");
    expect(await written).toBe("*1\r\n+OK\r\n");
    expect(await read).toBe("$1\r\n1\r\n");
  });

  test("keeps replies in order when one pipeline pauses, unpauses and writes", async () => {
    const [client] = (await connect(1)) as [RawClient];
    client.write("CLIENT PAUSE 1000000 WRITE\r\nCLIENT UNPAUSE\r\nPING 1\r\nSET a 1\r\nPING 2\r\n");
    for (const reply of ["+OK", "+OK", "$1\r\n1", "+OK", "$1\r\n2"])
      expect(await client.next()).toBe(`${reply}\r\n`);
  });

  test("expires on time, is not shortened by a later pause, and ends when the server stops", async () => {
    const [admin, other] = (await connect(2)) as [RawClient, RawClient];
    await admin.ask("CLIENT", "PAUSE", "20", "ALL");
    expect(await other.ask("PING")).toBe("+PONG\r\n");
    await admin.ask("CLIENT", "PAUSE", "1000000", "WRITE");
    await admin.ask("CLIENT", "PAUSE", "1", "WRITE");
    const written = other.ask("SET", "a", "1");
    expect(await soon(written)).toBeNull();
    const stopped = cluster.servers[0]?.stop();
    expect(await written).toBe("+OK\r\n");
    await stopped;
  });
});

describe("a client with CLIENT REPLY OFF or SKIP", () => {
  test("gets no replies, but its commands are executed", async () => {
    const [client] = (await connect(1)) as [RawClient];
    for (const [words, reply] of [
      [["CLIENT", "REPLY", "OFF"], null],
      [["SET", "a", "1"], null],
      [["FOO"], null],
      [["CLIENT", "REPLY", "SKIP"], null],
      [["CLIENT", "REPLY", "ON"], "+OK\r\n"],
      [["GET", "a"], "$1\r\n1\r\n"],
      [["CLIENT", "REPLY", "SKIP"], null],
      [["SET", "a", "2"], null],
      [["GET", "a"], "$1\r\n2\r\n"],
    ] as const) {
      if (reply === null) client.write(`${words.join(" ")}\r\n`);
      else expect(await client.ask(...words)).toBe(reply);
    }
  });

  // As with Redis 7.0.15.
  test("still receives SUBSCRIBE and UNSUBSCRIBE confirmations", async () => {
    const [client] = (await connect(1)) as [RawClient];
    client.write("CLIENT REPLY OFF\r\n");
    expect(await client.ask("SUBSCRIBE", "a")).toBe("*3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:1\r\n");
    client.write("PING\r\n");
    expect(await client.ask("UNSUBSCRIBE")).toBe("*3\r\n$11\r\nunsubscribe\r\n$1\r\na\r\n:0\r\n");
  });
});

test("MONITOR shows other clients' commands with passwords redacted", async () => {
  const [monitor, other] = (await connect(2)) as [RawClient, RawClient];
  expect(await monitor.ask("MONITOR")).toBe("+OK\r\n");
  await other.ask("SET", "a b", Buffer.from('x\ny\0"\\é'));
  await other.ask("HELLO", "3", "AUTH", "default", "secret");
  await other.ask("SELECT", "2");
  await other.ask("AUTH", "secret");
  const heard = [await monitor.next(), await monitor.next(), await monitor.next(), await monitor.next()];
  const port = other.socket.localPort as number;
  expect(heard.map((line) => line.replace(/^\+\d+\.\d{6} /, "").trim())).toEqual([
    `[0 127.0.0.1:${port}] "SET" "a b" "x\\ny\\x00\\"\\\\\\xc3\\xa9"`,
    `[0 127.0.0.1:${port}] "HELLO" "3" "AUTH" "(redacted)" "(redacted)"`,
    `[0 127.0.0.1:${port}] "SELECT" "2"`,
    `[2 127.0.0.1:${port}] "AUTH" "(redacted)"`,
  ]);
  await monitor.ask("RESET");
  await other.ask("PING");
  expect(await monitor.ask("PING")).toBe("+PONG\r\n");
});

test.each([
  ["HELLO 3 SETNAME auth AUTH default secret", '"SETNAME" "auth" "AUTH" "(redacted)" "(redacted)"'],
  ["HELLO 3 AUTH default secret AUTH default secret", '"(redacted)" "AUTH" "(redacted)" "(redacted)"'],
])("MONITOR redacts the password in %s", async (command, end) => {
  const [monitor, other] = (await connect(2)) as [RawClient, RawClient];
  await monitor.ask("MONITOR");
  await other.ask(...command.split(" "));
  const heard = await monitor.next();
  expect(heard).toContain(end);
  expect(heard).not.toContain("secret");
});

test("CLIENT KILL selects clients by type or user, and kills the caller only with SKIPME no", async () => {
  const [admin, subscriber, other] = (await connect(3)) as [RawClient, RawClient, RawClient];
  await subscriber.ask("SUBSCRIBE", "news");
  expect(await admin.ask("CLIENT", "KILL", "TYPE", "pubsub")).toBe(":1\r\n");
  await subscriber.closed;
  expect(await admin.ask("CLIENT", "KILL", "USER", "default")).toBe(":1\r\n");
  await other.closed;
  expect(await admin.ask("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "no")).toBe(":1\r\n");
  await admin.closed;
});
