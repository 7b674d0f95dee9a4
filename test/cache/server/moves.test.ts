import { afterEach, describe, expect, test } from "vitest";
import { UnavailableError } from "../../../src/base/errors.ts";
import { connectRaw, type RawClient } from "../../support/raw-client.ts";
import { type ServedCluster, serveCluster } from "../../support/served-cluster.ts";

let cluster: ServedCluster;
const clients: RawClient[] = [];
afterEach(async () => {
  for (const { socket } of clients.splice(0)) socket.destroy();
  await cluster.stop();
});

/** One client of each node. */
async function start(): Promise<readonly [RawClient, RawClient, RawClient]> {
  cluster = await serveCluster(3);
  clients.push(...(await Promise.all(cluster.ports.map(connectRaw))));
  return clients as unknown as readonly [RawClient, RawClient, RawClient];
}

describe("RENAME and MOVE", () => {
  test("preserve the value's TTL and JSON structure", async () => {
    const [one, other] = await start();
    await cluster.caches[0]?.set("user", { name: "Ada" }, 100_000);
    expect(await one.ask("RENAME", "user", "person")).toBe("+OK\r\n");
    expect(await cluster.caches[1]?.get("person")).toEqual({ name: "Ada" });
    expect(await other.ask("TTL", "person")).toBe(":100\r\n");
    expect(await other.ask("EXISTS", "user")).toBe(":0\r\n");
    expect(await one.ask("MOVE", "person", "3")).toBe(":1\r\n");
    expect(await cluster.caches[2]?.namespace("db3").get("person")).toEqual({ name: "Ada" });
    expect(await one.ask("EXISTS", "person")).toBe(":0\r\n");
  });

  test("lose no concurrent increment of the source key", async () => {
    const [one, other, third] = await start();
    const adding = Promise.all(
      [other, third].map(async (client) => {
        for (let times = 0; times < 100; times++) await client.ask("INCR", "count");
      }),
    );
    let isAdding = true;
    void adding.then(() => (isAdding = false));
    let sum = 0;
    for (let isLast = false; !isLast;) {
      isLast = !isAdding;
      if ((await one.ask("RENAME", "count", "taken")) !== "+OK\r\n") continue;
      sum += Number(/\n(\d+)/.exec(await one.ask("GETDEL", "taken"))?.[1]);
    }
    expect(sum).toBe(200);
  });

  test("let exactly one of three concurrent renames of a key succeed, and leave other targets unchanged", async () => {
    const askers = await start();
    for (let round = 0; round < 10; round++) {
      await askers[0].ask("MSET", "job", `${round}`, "w0", "own", "w1", "own", "w2", "own");
      const replies = await Promise.all(
        askers.map((client, index) => client.ask("RENAME", "job", `w${index}`)),
      );
      expect(replies.filter((reply) => reply === "+OK\r\n")).toHaveLength(1);
      expect(replies.filter((reply) => reply === "-ERR no such key\r\n")).toHaveLength(2);
      const expected = replies.map((reply) => (reply === "+OK\r\n" ? `$1\r\n${round}\r\n` : "$3\r\nown\r\n"));
      expect(await askers[0].ask("MGET", "w0", "w1", "w2")).toBe(`*3\r\n${expected.join("")}`);
    }
  });

  test("reply UNCERTAIN and leave both keys when deleting the source fails", async () => {
    const [client, other] = await start();
    const [cache] = cluster.caches;
    if (cache === undefined) throw new Error("no node");
    await client.ask("SET", "a", "1");
    Object.assign(cache, { updateEntry: () => Promise.reject(new UnavailableError("cut off")) });
    expect(await client.ask("RENAME", "a", "b")).toMatch(
      /^-UNCERTAIN the value was copied to the new key.*cut off/,
    );
    expect(await other.ask("MGET", "a", "b")).toBe("*2\r\n$1\r\n1\r\n$1\r\n1\r\n");
  });
});
