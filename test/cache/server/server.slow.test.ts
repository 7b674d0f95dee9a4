import { afterEach, describe, expect, test } from "vitest";
import { UnavailableError } from "../../../src/base/errors.ts";
import type { Cache } from "../../../src/index.ts";
import { createNodeSockets, startServer } from "../../../src/server/index.ts";
import { connectRaw, type RawClient, requestOf } from "../../support/raw-client.ts";
import { type ServedCluster, serveCluster } from "../../support/served-cluster.ts";

let cluster: ServedCluster;
const clients: RawClient[] = [];
afterEach(async () => {
  for (const { socket } of clients.splice(0)) socket.destroy();
  await cluster.stop();
});

async function start(count = 1, options: Parameters<typeof serveCluster>[1] = {}): Promise<void> {
  cluster = await serveCluster(count, options);
}

async function connect(node = 0): Promise<RawClient> {
  const client = await connectRaw(cluster.ports[node] as number);
  clients.push(client);
  return client;
}

describe("the embedded cache API and Redis clients", () => {
  test("see the same text under the same key", async () => {
    await start(3);
    const client = await connect(1);
    const [cache] = cluster.caches;
    await client.ask("SET", "größe", "日本");
    expect(await cache?.get("größe")).toBe("日本");
    await cache?.set("text", "a\nb");
    expect(await client.ask("GET", "text")).toBe("$3\r\na\nb\r\n");
  });

  test("share objects and numbers as JSON", async () => {
    await start();
    const client = await connect();
    const [cache] = cluster.caches;
    await cache?.set("user", { name: "Ada", n: -0 });
    await cache?.set("count", 41);
    expect(await client.ask("GET", "user")).toBe('$21\r\n{"name":"Ada","n":-0}\r\n');
    expect(await client.ask("INCR", "count")).toBe(":42\r\n");
    expect(await cache?.increment("count")).toBe(43);
    await client.ask("INCR", "visits");
    expect(await cache?.increment("visits")).toBe(2);
  });

  test("see the same binary keys and values", async () => {
    await start(3);
    const client = await connect();
    const bytes = Buffer.from([0, 255, 13, 10, 36]);
    await client.ask("SET", bytes, bytes);
    expect(await client.ask("GET", bytes)).toBe(`$5\r\n${bytes.toString("latin1")}\r\n`);
    expect(await (await connect(2)).ask("KEYS", "*")).toBe(`*1\r\n$5\r\n${bytes.toString("latin1")}\r\n`);
    await cluster.caches[1]?.set("k", new Uint8Array(bytes));
    expect(await client.ask("GET", "k")).toBe(`$5\r\n${bytes.toString("latin1")}\r\n`);
    await client.ask("SET", "k2", bytes);
    expect(await cluster.caches[2]?.get("k2")).toEqual(new Uint8Array(bytes));
  });

  test("can both read 3 MB of zero bytes, stored as binary because as JSON it would exceed the value limit", async () => {
    await start(1, { limits: { valueBytesMax: 16_777_216 } });
    const client = await connect();
    expect(await client.ask("SETBIT", "bits", "30000001", "1")).toBe(":0\r\n");
    expect(await client.ask("BITOP", "OR", "copy", "bits")).toBe(":3750001\r\n");
    expect(await client.ask("BITPOS", "copy", "1")).toBe(":30000001\r\n");
    const zeros = Buffer.alloc(3_000_000);
    expect(await client.ask("SET", "one", zeros)).toBe("+OK\r\n");
    expect(await client.ask("MSET", "other", zeros)).toBe("+OK\r\n");
    expect(await cluster.caches[0]?.get("other")).toBeInstanceOf(Uint8Array);
  });

  test("both see no expiry on a key written by a plain SET", async () => {
    await start();
    const client = await connect();
    await client.ask("SET", "k", "v");
    expect(await client.ask("TTL", "k")).toBe(":-1\r\n");
    expect(await cluster.caches[0]?.remainingMs("k")).toBe(Number.POSITIVE_INFINITY);
  });
});

describe("a client connection", () => {
  test("gets pipelined replies in order, and each command sees the earlier writes", async () => {
    await start(3);
    const client = await connect();
    const commands = Array.from({ length: 200 }, (_, index) => [
      ["SET", `k${index % 7}`, String(index)],
      ["GET", `k${index % 7}`],
    ]).flat();
    client.write(Buffer.concat(commands.map(requestOf)));
    for (let index = 0; index < 200; index++) {
      const text = String(index);
      expect(await client.next()).toBe("+OK\r\n");
      expect(await client.next()).toBe(`$${text.length}\r\n${text}\r\n`);
    }
  });

  test("runs a GET only after an earlier MGET of many keys has read the same key", async () => {
    await start();
    const client = await connect();
    let reads = 0;
    const get = (key: string): Promise<number> => Promise.resolve(key === "k" ? ++reads : 0);
    Object.assign(cluster.caches[0] as Cache, { peek: () => undefined, get });
    client.write(`MGET ${"other ".repeat(64)}k\r\nGET k\r\n`);
    expect(await client.next()).toMatch(/\n1\r\n$/);
    expect(await client.next()).toBe("$1\r\n2\r\n");
  });

  test("is closed after a protocol error, following its earlier replies, without affecting others", async () => {
    await start();
    const [bad, good] = [await connect(), await connect()];
    bad.write("PING\r\n*1\r\n!!\r\nPING\r\n");
    expect(await bad.next()).toBe("+PONG\r\n");
    expect(await bad.next()).toBe("-ERR Protocol error: expected '$', got '!'\r\n");
    await bad.closed;
    expect(await good.ask("PING")).toBe("+PONG\r\n");
  });

  test("does not affect other clients when it announces a huge argument and sends only part of it", async () => {
    await start(1, { wordBytesMax: 1000 });
    const [half, good] = [await connect(), await connect()];
    half.write("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$536870912\r\n");
    for (let megabytes = 0; megabytes < 8; megabytes++) half.write(Buffer.alloc(1_048_576));
    expect(await good.ask("SET", "k", "x".repeat(1001))).toMatch(
      /^-ERR the command has arguments of 1001 bytes/,
    );
    expect(await good.ask("GET", "k")).toBe("$-1\r\n");
    half.socket.destroy();
    expect(await good.ask("PING")).toBe("+PONG\r\n");
  });

  test.each([
    ["SETRANGE", "k", "500000000", "x"],
    ["SETBIT", "k", "4000000000", "1"],
  ])("gets an error for a short command that would create a huge string: %s", async (...words) => {
    await start();
    const client = await connect();
    expect(await client.ask(...words)).toMatch(/^-ERR string exceeds maximum allowed size/);
    expect(await client.ask("GET", "k")).toBe("$-1\r\n");
  });

  test.each(["POST / HTTP/1.1", "GET / HTTP/1.1\r\nHost: localhost:6379"])(
    "is closed on an HTTP request before it changes anything: %s",
    async (head) => {
      await start();
      const [browser, good] = [await connect(), await connect()];
      browser.write(`${head}\r\n\r\nSET k v\r\n`);
      await browser.closed;
      expect(await good.ask("GET", "k")).toBe("$-1\r\n");
    },
  );

  test("is throttled while it reads no replies, and gets them all when it resumes", async () => {
    await start();
    const [slow, good] = [await connect(), await connect()];
    await good.ask("SET", "k", "x".repeat(500_000));
    slow.socket.pause();
    slow.write(Buffer.concat(Array.from({ length: 60 }, () => requestOf(["GET", "k"]))));
    for (let round = 0; round < 50; round++) await good.ask("PING");
    const written = cluster.servers[0]?.counts.writtenBytes ?? 0;
    expect(written).toBeLessThan(20_000_000);
    slow.socket.resume();
    for (let reply = 0; reply < 60; reply++) expect((await slow.next()).length).toBe(500_011);
  });

  test("still gets its replies after it half-closes", async () => {
    await start(3);
    const client = await connect();
    client.write(Buffer.concat([requestOf(["SET", "k", "v"]), requestOf(["GET", "k"])]));
    client.socket.end();
    expect([await client.next(), await client.next()]).toEqual(["+OK\r\n", "$1\r\nv\r\n"]);
    await client.closed;
  });

  test("is rejected with an error message beyond the maximum number of clients", async () => {
    await start(1, { clientsMax: 1 });
    await (await connect()).ask("PING");
    expect(await (await connect()).next()).toBe("-ERR max number of clients reached\r\n");
  });

  test("gets the replies to its pending commands before a stopping server closes it", async () => {
    await start(3);
    const client = await connect();
    client.write(Buffer.concat(Array.from({ length: 20 }, () => requestOf(["INCR", "n"]))));
    expect(await client.next()).toBe(":1\r\n");
    await cluster.servers[0]?.stop();
    for (let n = 2; n <= 20; n++) expect(await client.next()).toBe(`:${n}\r\n`);
    await client.closed;
  });
});

describe("password authentication", () => {
  test("applies to a long command that is pipelined right after AUTH", async () => {
    await start(1, { password: "secret" });
    const long = requestOf(["SET", "k", "v".repeat(20_000)]);
    const many = requestOf(["EXISTS", ...Array.from({ length: 20 }, () => "k")]);
    const [client, stranger] = [await connect(), await connect()];
    client.write(Buffer.concat([requestOf(["AUTH", "secret"]), many, long]));
    for (const reply of ["+OK\r\n", ":0\r\n", "+OK\r\n"]) expect(await client.next()).toBe(reply);
    stranger.write(Buffer.concat([requestOf(["AUTH", "wrong"]), many]));
    expect(await stranger.next()).toMatch(/^-WRONGPASS/);
    expect(await stranger.next()).toBe("-ERR Protocol error: unauthenticated multibulk length\r\n");
  });

  test("is required before any other command, through AUTH or HELLO", async () => {
    await start(1, { password: "secret" });
    const client = await connect();
    expect(await client.ask("GET", "k")).toBe("-NOAUTH Authentication required.\r\n");
    expect(await client.ask("HELLO", "3")).toMatch(/^-NOAUTH/);
    expect(await client.ask("AUTH", "wrong")).toMatch(/^-WRONGPASS/);
    expect(await client.ask("AUTH", "other", "secret")).toMatch(/^-WRONGPASS/);
    expect(await client.ask("AUTH", "secret")).toBe("+OK\r\n");
    expect(await client.ask("GET", "k")).toBe("$-1\r\n");
    expect(await (await connect()).ask("HELLO", "3", "AUTH", "default", "secret")).toMatch(/^%7/);
  });
});

describe("pub/sub messages", () => {
  test("reach subscribers at every node", async () => {
    await start(3);
    const [one, other, publisher] = [await connect(0), await connect(2), await connect(1)];
    await one.ask("SUBSCRIBE", "news");
    await other.ask("HELLO", "3");
    await other.ask("PSUBSCRIBE", "n*");
    expect(await publisher.ask("PUBSUB", "NUMSUB", "news", "none")).toBe(
      "*4\r\n$4\r\nnews\r\n:1\r\n$4\r\nnone\r\n:0\r\n",
    );
    expect(await publisher.ask("PUBSUB", "CHANNELS")).toBe("*1\r\n$4\r\nnews\r\n");
    expect(await publisher.ask("PUBSUB", "NUMPAT")).toBe(":1\r\n");
    const message = Buffer.from([200, 10]);
    expect(await publisher.ask("PUBLISH", "news", message)).toBe(":2\r\n");
    expect(await publisher.ask("CLIENT", "LIST", "TYPE", "pubsub")).toBe("$0\r\n\r\n");
    expect(await publisher.ask("CLIENT", "LIST", "TYPE", "normal")).toMatch(/^\$\d+\r\nid=\d+ addr=/);
    expect(await one.next()).toBe("*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$2\r\n\u00c8\n\r\n");
    expect(await other.next()).toBe(">4\r\n$8\r\npmessage\r\n$2\r\nn*\r\n$4\r\nnews\r\n$2\r\n\u00c8\n\r\n");
    one.socket.destroy();
    await one.closed;
    while ((cluster.servers[0]?.clients ?? 0) > 0) await new Promise(setImmediate);
    expect(await publisher.ask("PUBLISH", "news", "x")).toBe(":1\r\n");
  });

  test("reach subscribers at every server of a node, also when one of them has stopped", async () => {
    await start(2);
    const [cache] = cluster.caches as [Cache];
    const second = await startServer({ cache, sockets: createNodeSockets(), port: 0 });
    const atSecond = await connectRaw(second.endpoint.port);
    const [subscriber, other] = [await connect(0), await connect(1)];
    for (const each of [subscriber, atSecond]) await each.ask("SUBSCRIBE", "news");
    expect(await other.ask("PUBLISH", "news", "1")).toBe(":2\r\n");
    atSecond.socket.destroy();
    await second.stop();
    expect(await other.ask("PUBLISH", "news", "2")).toBe(":1\r\n");
    for (const text of ["1", "2"]) expect(await subscriber.next()).toContain(`$1\r\n${text}\r\n`);
  });

  test("reach the subscribers of a server, though another one of its node was stopped twice", async () => {
    await start(2);
    const [cache] = cluster.caches as [Cache];
    const second = await startServer({ cache, sockets: createNodeSockets(), port: 0 });
    const [subscriber, other] = [await connect(0), await connect(1)];
    await subscriber.ask("SUBSCRIBE", "news");
    await second.stop();
    await second.stop();
    expect(await other.ask("PUBLISH", "news", "1")).toBe(":1\r\n");
  });

  test("that are rejected as too long reach no subscriber", async () => {
    await start(2, { limits: { valueBytesMax: 1000 } });
    const [subscriber, publisher] = [await connect(), await connect()];
    await subscriber.ask("SUBSCRIBE", "news");
    expect(await publisher.ask("PUBLISH", "news", "x".repeat(1001))).toMatch(/^-ERR .*at most 1000/);
    expect(await publisher.ask("PUBLISH", "news", "y")).toBe(":1\r\n");
    expect(await subscriber.next()).toBe("*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$1\r\ny\r\n");
  });

  test("sent with SPUBLISH reach only SSUBSCRIBE subscribers", async () => {
    await start(3);
    const [one, other, publisher] = [await connect(0), await connect(2), await connect(1)];
    expect(await one.ask("SSUBSCRIBE", "news")).toBe("*3\r\n$10\r\nssubscribe\r\n$4\r\nnews\r\n:1\r\n");
    await other.ask("SUBSCRIBE", "news");
    await other.ask("PSUBSCRIBE", "*");
    expect(await publisher.ask("SPUBLISH", "news", "x")).toBe(":1\r\n");
    expect(await one.next()).toBe("*3\r\n$8\r\nsmessage\r\n$4\r\nnews\r\n$1\r\nx\r\n");
    expect(await publisher.ask("PUBLISH", "news", "y")).toBe(":2\r\n");
    expect(await other.next()).toBe("*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$1\r\ny\r\n");
    expect(await one.ask("SUNSUBSCRIBE")).toBe("*3\r\n$12\r\nsunsubscribe\r\n$4\r\nnews\r\n:0\r\n");
    expect(await publisher.ask("SPUBLISH", "news", "x")).toBe(":0\r\n");
  });
});

describe("a transaction", () => {
  test("with WATCH loses no update from clients on different nodes", async () => {
    await start(3);
    const add = async (client: RawClient): Promise<void> => {
      for (;;) {
        await client.ask("WATCH", "n");
        const count = Number((await client.ask("GET", "n")).split("\r\n")[1] ?? 0);
        await client.ask("MULTI");
        await client.ask("SET", "n", String(count + 1));
        if ((await client.ask("EXEC")) !== "*-1\r\n") return;
      }
    };
    const connected = await Promise.all([0, 1, 2].map(connect));
    await Promise.all(
      connected.map(async (client) => {
        for (let round = 0; round < 8; round++) await add(client);
      }),
    );
    expect(await connected[0]?.ask("GET", "n")).toBe("$2\r\n24\r\n");
  });

  test("is aborted if one of its commands was too long", async () => {
    await start(1, { wordBytesMax: 1000 });
    const client = await connect();
    await client.ask("SET", "old", "v");
    await client.ask("MULTI");
    expect(await client.ask("SET", "new", "x".repeat(1001))).toMatch(/^-ERR the command has arguments/);
    await client.ask("DEL", "old");
    expect(await client.ask("EXEC")).toMatch(/^-EXECABORT/);
    expect(await client.ask("GET", "old")).toBe("$1\r\nv\r\n");
  });

  test("leaves no subscription behind if its client disconnects during EXEC", async () => {
    await start();
    const [cache] = cluster.caches as [Cache];
    const [leaving, other] = [await connect(), await connect()];
    const updateEntry = cache.updateEntry.bind(cache);
    const gate = new Promise<() => void>((onHeld) => {
      const held: Cache["updateEntry"] = async (key, change) => {
        await new Promise<void>(onHeld);
        return updateEntry(key, change);
      };
      Object.assign(cache, { updateEntry: held });
    });
    leaving.write("MULTI\r\nINCR n\r\nSUBSCRIBE news\r\nEXEC\r\n");
    const goOn = await gate;
    leaving.socket.resetAndDestroy();
    while (cluster.servers[0]?.clients !== 1) await new Promise(setImmediate);
    goOn();
    while ((await other.ask("GET", "n")) !== "$1\r\n1\r\n");
    expect(await other.ask("PUBLISH", "news", "x")).toBe(":0\r\n");
  });

  test("changes a key atomically even with a PUBLISH between two increments", async () => {
    await start();
    const [cache] = cluster.caches as [Cache];
    const client = await connect();
    const updateEntry = cache.updateEntry.bind(cache);
    const overtaken: Cache["updateEntry"] = async (key, change) => {
      const result = await updateEntry(key, change);
      await cache.increment(key, 100);
      return result;
    };
    Object.assign(cache, { updateEntry: overtaken });
    for (const command of ["MULTI", "INCR n", "PUBLISH news x", "PING", "INCR n"])
      await client.ask(...command.split(" "));
    expect(await client.ask("EXEC")).toBe("*4\r\n:1\r\n:0\r\n+PONG\r\n:2\r\n");
  });

  test("is aborted if a key changed after its first WATCH, even if it is watched again", async () => {
    await start(1);
    const [one, other] = [await connect(0), await connect(0)];
    await one.ask("WATCH", "n");
    await other.ask("SET", "n", "other");
    await one.ask("WATCH", "n");
    await one.ask("MULTI");
    await one.ask("SET", "n", "one");
    expect(await one.ask("EXEC")).toBe("*-1\r\n");
    expect(await one.ask("GET", "n")).toBe("$5\r\nother\r\n");
  });
});

test("a script loaded on one node can be called on any other, until SCRIPT FLUSH", async () => {
  await start(3);
  const [one, other, third] = [await connect(0), await connect(1), await connect(2)];
  const name = /\n(\w+)/.exec(await one.ask("SCRIPT", "LOAD", "return 5"))?.[1] as string;
  expect(await other.ask("EVALSHA", name, "0")).toBe(":5\r\n");
  expect(await third.ask("SCRIPT", "EXISTS", name, "x")).toBe("*2\r\n:1\r\n:0\r\n");
  await third.ask("SCRIPT", "FLUSH");
  expect(await one.ask("EVALSHA", name, "0")).toMatch(/^-NOSCRIPT/);
});

test("a Lua script that calls PING gets its reply", async () => {
  await start();
  const client = await connect();
  const source = "return { redis.call('PING'), redis.call('ping', 'a'), redis.pcall('PING', 'a', 'b') }";
  expect(await client.ask("EVAL", source, "0")).toBe(
    "*3\r\n+PONG\r\n$1\r\na\r\n-ERR wrong number of arguments for 'ping' command\r\n",
  );
});

describe("DBSIZE, SCAN and FLUSHDB", () => {
  test("cover the whole cluster, but only the selected database", async () => {
    await start(3);
    const [one, other] = [await connect(0), await connect(1)];
    for (let key = 0; key < 30; key++) await one.ask("SET", `k${key}`, "v");
    await one.ask("SELECT", "3");
    await one.ask("SET", "k0", "three");
    expect(await other.ask("DBSIZE")).toBe(":30\r\n");
    const seen = new Set<string>();
    let cursor = "0";
    do {
      const reply = await other.ask("SCAN", cursor, "COUNT", "7");
      const words = [...reply.matchAll(/\$\d+\r\n([^\r]*)\r\n/g)].map(([, word]) => word as string);
      cursor = words[0] as string;
      for (const key of words.slice(1)) seen.add(key);
    } while (cursor !== "0");
    expect(seen.size).toBe(30);
    await other.ask("FLUSHDB");
    expect(await one.ask("DBSIZE")).toBe(":1\r\n");
    expect(await one.ask("GET", "k0")).toBe("$5\r\nthree\r\n");
    await other.ask("FLUSHALL");
    expect(await one.ask("GET", "k0")).toBe("$-1\r\n");
  });
});

describe("a write of several keys", () => {
  test.each([
    [["MSET", "good", "1", "bad", "1"]],
    [["MSETEX", "2", "good", "1", "bad", "1"]],
    [["DEL", "good", "bad"]],
    [["MULTI"], ["DEL", "good", "bad"], ["EXEC"]],
    [["FLUSHDB"]],
  ])("replies UNCERTAIN if it fails for one key after changing another: %j", async (...commands) => {
    await start();
    const client = await connect();
    await client.ask("MSET", "good", "0", "bad", "0");
    const [cache] = cluster.caches as [Cache];
    for (const name of ["set", "updateEntry", "delete"] as const) {
      const own = cache[name] as (...args: unknown[]) => unknown;
      const cutOff = (key: string, ...more: unknown[]): unknown =>
        key === "bad" ? Promise.reject(new UnavailableError("cut off")) : own(key, ...more);
      Object.assign(cache, { [name]: cutOff });
    }
    let reply = "";
    for (const words of commands) reply = await client.ask(...words);
    expect(await client.ask("GET", "good")).not.toBe("$1\r\n0\r\n");
    expect(reply).toMatch(/^(?:\*1\r\n)?-UNCERTAIN .*cut off/);
    expect(await client.ask("DEL", "bad", "bad")).toMatch(/^-CLUSTERDOWN /);
  });

  test("replies UNCERTAIN if FLUSHDB cannot list its second page of keys", async () => {
    await start();
    const client = await connect();
    await client.ask("MSET", "first", "0", "second", "0");
    const listKeys: Cache["listKeys"] = ({ from } = {}) =>
      from === 0
        ? Promise.resolve({ keys: ["first"], next: 1 })
        : Promise.reject(new UnavailableError("cut off"));
    Object.assign(cluster.caches[0] as Cache, { listKeys });
    expect(await client.ask("FLUSHDB")).toMatch(/^-UNCERTAIN .*cut off/);
    expect(await client.ask("EXISTS", "first", "second")).toBe(":1\r\n");
  });

  test("changes nothing more after it has replied with an error", async () => {
    await start(3, { limits: { valueBytesMax: 100 } });
    const client = await connect();
    const pairs = Array.from({ length: 1000 }, (_, key) => [`k${key}`, "old"]).flat();
    client.write(
      Buffer.concat([
        requestOf(["MSET", "long", "x".repeat(200), ...pairs]),
        requestOf(["SET", "k999", "new"]),
      ]),
    );
    expect([await client.next(), await client.next()]).toEqual([
      expect.stringMatching(/^-ERR the value/),
      "+OK\r\n",
    ]);
    // This takes longer than what was left of the first.
    await client.ask(
      "MSET",
      ...pairs.map((word) => `other ${word}`),
      ...pairs.map((word) => `third ${word}`),
    );
    expect(await client.ask("GET", "k999")).toBe("$3\r\nnew\r\n");
  });
});

describe("INFO", () => {
  test("reports the calls, rejections and errors of each command, until CONFIG RESETSTAT", async () => {
    await start();
    const client = await connect();
    for (const words of [["SET", "a", "x"], ["INCR", "a"], ["INCR"], ["FOO"]]) await client.ask(...words);
    await client.ask("MULTI");
    await client.ask("SET", "a", "1");
    await client.ask("EXEC");
    expect(await client.ask("INFO")).not.toContain("cmdstat");
    const reported = await client.ask("INFO", "all");
    expect(reported).toMatch(
      /cmdstat_incr:calls=1,usec=\d+,usec_per_call=[\d.]+,rejected_calls=1,failed_calls=1\r\n/,
    );
    expect(reported).toMatch(/cmdstat_exec:calls=1,usec=\d+,/);
    expect(reported).toContain("errorstat_ERR:count=3\r\n");
    await client.ask("CONFIG", "RESETSTAT");
    expect(await client.ask("INFO", "commandstats", "errorstats")).not.toContain("incr");
  });

  test.each([[[]], [["WATCH", "a"]]])(
    "counts the commands of a transaction individually (preceded by %j)",
    async (watch) => {
      await start();
      const client = await connect();
      await client.ask("SET", "a", "x");
      if (watch.length > 0) await client.ask(...watch);
      await client.ask("MULTI");
      for (const name of ["GET", "INCR"]) await client.ask(name, "a");
      await client.ask("EXEC");
      const reported = await client.ask("INFO", "commandstats", "errorstats", "stats");
      expect(reported).toMatch(/cmdstat_get:calls=1,.*failed_calls=0\r\n/);
      expect(reported).toMatch(/cmdstat_incr:calls=1,.*failed_calls=1\r\n/);
      expect(reported).toContain("errorstat_ERR:count=1\r\n");
      expect(reported).toContain("total_error_replies:1\r\n");
    },
  );

  test("counts the keys of each database, with their TTLs and bytes", async () => {
    await start(1);
    const client = await connect();
    await cluster.caches[0]?.setMany(
      Array.from({ length: 3000 }, (_, key) => [`k${key}`, "x".repeat(100)]),
      Infinity,
    );
    const commands =
      "EXPIRE k1 1000,SETEX k2 2100 v,EXPIRE k3 9,PERSIST k3,DEL k4,SELECT 1,SET a 1,FLUSHDB,SELECT 2,SADD s 1";
    for (const command of commands.split(",")) await client.ask(...command.split(" "));
    const reported = await client.ask("INFO");
    expect(reported).toMatch(/db0:keys=2999,expires=2,avg_ttl=15\d{5}\r\ndb2:keys=1,expires=0,avg_ttl=0\r/);
    expect(reported).toMatch(/used_memory:3\d{5}\r\nused_memory_human:3\d\d\.\d\dK\r/);
  });

  test("still works without a majority", async () => {
    await start(3);
    const client = await connect();
    for (const words of [["SELECT", "1"], ["FLUSHDB"], ["SET", "k", "v"]]) await client.ask(...words);
    await Promise.all(cluster.caches.slice(1).map((cache) => cache.stop()));
    expect(await client.ask("INFO")).toContain("db1:keys=1,");
  });
});

describe("without a majority", () => {
  test("a read fails with CLUSTERDOWN, and a write with UNCERTAIN", async () => {
    await start(3);
    const client = await connect();
    await client.ask("SET", "k", "v");
    await Promise.all(cluster.caches.slice(1).map((cache) => cache.stop()));
    expect(await client.ask("GET", "k")).toMatch(/^-CLUSTERDOWN /);
    expect(await client.ask("SET", "k", "w")).toMatch(/^-UNCERTAIN /);
  });
});
