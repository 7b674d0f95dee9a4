import { afterEach, describe, expect, test } from "vitest";
import {
  AbortedError,
  type CacheOptions,
  type CacheSetup,
  createCache,
  createPlacement,
  InvalidArgumentError,
  NotSupportedError,
  policyNamed,
  type Transport,
} from "../../../src/index.ts";
import { generationKeyOf, prefixOf, tagKeyOf } from "../../../src/base/key-names.ts";
import { createCodec } from "../../../src/wire/codec.ts";
import { createCluster, type Cluster } from "../cluster.ts";

let cluster: Cluster;
afterEach(() => cluster.stop());

function start(options: Partial<CacheOptions> = {}, latencyMs = 0) {
  cluster = createCluster(3, { ...options, latencyMs });
  return cluster.names.map((name) => cluster.node(name).namespace("users"));
}

describe("a read that waits for the check of whether its namespace was cleared", () => {
  const WAIT_MS = 200;

  async function startSlow(ttlMs: number) {
    const codec = createCodec({ frameBytesMax: 65_536 });
    const create = ({ transport, ...options }: CacheSetup) => {
      const plain = transport as Transport;
      const send: Transport["send"] = (to, frame) => {
        const message = codec.decode(frame);
        if (message.type !== "read" || message.key !== generationKeyOf("users")) plain.send(to, frame);
        else void cluster.clock.sleep(WAIT_MS as never).then(() => plain.send(to, frame));
      };
      return createCache({ ...options, transport: { ...plain, send } });
    };
    cluster = createCluster(3, { create });
    const users = cluster.node("n1").namespace("users");
    await cluster.await(users.set("a", 1, ttlMs));
    return users;
  }

  test("does not return a value that expired during the wait", async () => {
    const users = await startSlow(WAIT_MS / 2);
    const found = await cluster.await(Promise.all([users.get("a"), users.read("a"), users.remainingMs("a")]));
    expect(found).toEqual([undefined, { value: undefined, version: null, remainingMs: 0 }, undefined]);
  });

  test("subtracts the wait from the remaining TTL", async () => {
    const users = await startSlow(5000);
    const [{ expireAtMs = 0 } = {}] = cluster.node("n1").getStateSnapshot().records.values();
    const leftMs = expireAtMs - cluster.clock.now().wallMs - WAIT_MS;
    const [entry, remainingMs] = await cluster.await(Promise.all([users.read("a"), users.remainingMs("a")]));
    expect([entry.remainingMs, remainingMs]).toEqual([leftMs, leftMs]);
  });
});

describe("clearing a namespace", () => {
  test.each(["abd", "quorum", "async-primary"])(
    "deletes its keys on all nodes and leaves keys outside the namespace, under policy %s",
    async (name) => {
      const [here, there] = start({ policy: policyNamed(name) });
      const others = cluster.node("n1").namespace("others");
      await cluster.await(here!.setMany(["a", "b"].map((key) => [key, 1])));
      await cluster.await(others.set("a", 2));
      await cluster.await(cluster.node("n1").set("a", 3));
      expect(await cluster.await(there!.get("a"))).toBe(1);
      await cluster.await(there!.clear());
      for (const each of [here, there]) {
        expect(await cluster.await(each!.get("a"))).toBeUndefined();
        expect((await cluster.await(each!.getMany(["b"]))).get("b")).toEqual({ status: "miss" });
      }
      expect(await cluster.await(others.get("a"))).toBe(2);
      expect(await cluster.await(cluster.node("n2").get("a"))).toBe(3);
      await cluster.await(here!.set("a", 4));
      expect(await cluster.await(there!.get("a"))).toBe(4);
      expect(await cluster.await(there!.touch("a", 1000))).toBe(true);
      await cluster.await(here!.clear());
      expect(await cluster.await(there!.touch("a", 1000))).toBe(false);
    },
  );

  test("does not apply an increment twice on a node that is unaware of the clear", async () => {
    const [here, there] = start({ policy: policyNamed("paxos") });
    await cluster.await(here!.increment("a"));
    await cluster.await(there!.clear());
    expect(await cluster.await(here!.increment("a"))).toBe(1);
    const changes = cluster.node("n1").getAuditLog({ type: "cache.update.started" });
    expect(changes).toHaveLength(2);
  });

  test("set and compareAndSet store the value as of the call, even if the caller mutates it later", async () => {
    const [here] = start({ policy: policyNamed("paxos") });
    const value = { items: [1] };
    const writing = here!.set("a", value);
    value.items.push(2);
    await cluster.await(writing);
    const { version, ...found } = await cluster.await(here!.read<typeof value>("a"));
    expect(found.value).toEqual({ items: [1] });
    const swapping = here!.compareAndSet("a", version, value);
    value.items.push(3);
    expect(await cluster.await(swapping)).toMatchObject({ isSet: true });
    expect(await cluster.await(here!.get("a"))).toEqual({ items: [1, 2] });
  });

  test("counts one miss for each read on a node that has not yet heard of the clear", async () => {
    const [here, there] = start();
    await cluster.await(here!.set("a", 1));
    await cluster.await(there!.clear());
    await cluster.await(here!.lookup("a"));
    await cluster.await(there!.clear());
    await cluster.await(here!.read("a"));
    await cluster.await(there!.clear());
    await cluster.await(here!.remainingMs("a"));
    expect(here!.getStats()).toMatchObject({ hits: 0, misses: 3, getErrors: 0 });
  });

  test("counts a write error when the check for a clear times out", async () => {
    const [here] = start({ policy: policyNamed("paxos") });
    await cluster.await(here!.set("a", 1));
    for (const other of ["n2", "n3"]) await cluster.node(other).stop();
    await expect(cluster.await(here!.set("a", 2, 1000, { deadlineMs: 100 }))).rejects.toThrow("100 ms");
    expect(here!.getStats()).toMatchObject({ writes: 1, writeErrors: 1 });
  });

  test("counts a write error when a touch cannot check the tags of its value", async () => {
    const [here] = start({ replication: 1 });
    const placement = createPlacement({ nodes: cluster.names, replication: 1 });
    const ownerOf = (key: string) => placement.ownersOf(key)[0];
    const needed = new Set([generationKeyOf("users"), `${prefixOf("users", "")}a`].map(ownerOf));
    const spare = ["n2", "n3"].find((name) => !needed.has(name))!;
    const tag = "abcdefghij".split("").find((name) => ownerOf(tagKeyOf(name)) === spare)!;
    await cluster.await(here!.set("a", 1, 60_000, { tags: [tag] }));
    cluster.crash(spare);
    await expect(cluster.await(here!.touch("a", 60_000))).rejects.toThrow("was touched, but one of its tags");
    expect(here!.getStats().writeErrors).toBe(1);
  });

  test("counts a write error when an update is so slow that a clear may have freed its value", async () => {
    const [here, there] = start({ policy: policyNamed("paxos"), timing: { expiryMs: 100 } }, 500);
    const patient = { deadlineMs: 60_000 };
    const calls = [here!.increment("a", 1, 60_000, patient), there!.clear(patient)];
    await expect(cluster.await(Promise.all(calls))).rejects.toThrow("may have been cleared meanwhile");
    expect(here!.getStats().writeErrors).toBe(1);
  });

  test("counts a write error for each key of a setMany whose check for a clear times out", async () => {
    const [here] = start({ policy: policyNamed("paxos") });
    for (const other of ["n2", "n3"]) cluster.crash(other);
    await cluster.await(here!.setMany(Object.entries({ a: 1, b: 2 })));
    expect(here!.getStats()).toMatchObject({ writes: 0, writeErrors: 2 });
  });

  test("counts a read error for each key of a getMany whose check for a clear times out", async () => {
    const [here] = start({ policy: policyNamed("paxos") });
    for (const other of ["n2", "n3"]) cluster.crash(other);
    await cluster.await(here!.getMany(["a", "b", "a"]));
    expect(here!.getStats()).toMatchObject({ hits: 0, misses: 0, getErrors: 2 });
  });

  test("a namespace write rejects a negative, fractional, huge or non-numeric deadlineMs", async () => {
    const [here] = start({}, 10);
    for (const deadlineMs of [-5, 1.5, 1e12, "1000" as unknown as number]) {
      const writing = cluster.await(here!.set("a", 1, 60_000, { deadlineMs }));
      await expect(writing).rejects.toThrow("deadlineMs");
    }
  });

  test("values written after a clear never reuse an earlier version", async () => {
    const [here, there] = start({ policy: policyNamed("async-primary") });
    const versions: (string | null)[] = [];
    for (let round = 1; round <= 3; round++) {
      await cluster.await(here!.set("a", round));
      const found = await cluster.await(here!.lookup("a"));
      if (found.status !== "hit") throw new Error(`round ${round}: ${found.status}`);
      versions.push(found.version);
      const [first] = versions as [string];
      const swap = await cluster.await(here!.compareAndSet("a", first, "changed"));
      expect(swap.isSet).toBe(round === 1);
      await cluster.await(there!.clear());
    }
    expect(new Set(versions).size).toBe(3);
  });

  test("a write that is retried because of a clear still fails at its original deadline", async () => {
    const [here, there] = start({}, 40);
    await cluster.await(there!.set("a", 1));
    await cluster.await(here!.clear());
    // It does not know yet that the namespace was cleared, and has to begin again.
    const writing = there!.set("a", 2, 60_000, { deadlineMs: 200 });
    const hasFailed = writing.then(
      () => false,
      () => true,
    );
    await cluster.pass(200);
    expect(await Promise.race([hasFailed, Promise.resolve("under way")])).toBe(true);
  });

  test("getOrLoad loads again after a clear, and a load started before the clear is not stored", async () => {
    const [here, there] = start();
    let give = (_value: string): void => {};
    const old = here!.getOrLoad("a", () => new Promise<string>((resolve) => (give = resolve)));
    await cluster.pass(10);
    await cluster.await(there!.clear());
    give("old");
    expect(await cluster.await(old)).toBe("old");
    expect(await cluster.await(there!.getOrLoad("a", () => "new"))).toBe("new");
    expect(await cluster.await(here!.get("a"))).toBe("new");
  });

  test("invalidates near-cache copies at once on the clearing node, and within the staleness limit elsewhere", async () => {
    const [here, there] = start({ nearCopies: { staleMsMax: 200 } });
    await cluster.await(here!.set("a", 1));
    for (const each of [here, there]) {
      await cluster.await(each!.get("a"));
      await cluster.clock.flush();
      expect(each!.peek("a")?.value).toBe(1);
    }
    await cluster.await(here!.clear());
    expect(here!.peek("a")).toBeUndefined();
    await cluster.pass(200);
    expect(there!.peek("a")).toBeUndefined();
    expect(await cluster.await(there!.get("a"))).toBeUndefined();
  });

  test("takes effect at once for another handle to the same namespace on the same node", async () => {
    const [here, there] = start({ nearCopies: {} });
    const again = cluster.node("n1").namespace("users");
    await cluster.await(here!.set("a", 1));
    for (const clear of [() => again.clear(), () => there!.clear().then(() => again.get("a"))]) {
      await cluster.await(here!.set("a", 1));
      expect(await cluster.await(here!.get("a"))).toBe(1);
      await cluster.await(clear());
      expect(await cluster.await(here!.get("a"))).toBeUndefined();
      await cluster.pass(1000);
    }
  });

  test("after a clear is lost with a crashed primary, other nodes still see the clearing node's writes", async () => {
    cluster = createCluster(5, { policy: policyNamed("async-primary"), latencyMs: 10 });
    const replicas = createPlacement({ nodes: cluster.names }).ownersOf(generationKeyOf("users"));
    const [primary = "", ...followers] = replicas;
    const others = cluster.names.filter((name) => !replicas.includes(name));
    const [here, there] = others.map((name) => cluster.node(name).namespace("users"));
    cluster.network.cut([primary], followers);
    await cluster.await(here!.clear());
    expect(await cluster.await(here!.get("a"))).toBeUndefined();
    cluster.crash(primary);
    cluster.network.heal();
    await cluster.pass(10_000);
    await cluster.await(here!.set("a", 1));
    expect(await cluster.await(there!.get("a"))).toBe(1);
  });

  test("a clear that reached only one replica does not hide later writes under the quorum policy", async () => {
    const group = generationKeyOf("users");
    let isHealed = false;
    const codec = createCodec({ frameBytesMax: 1_000_000 });
    cluster = createCluster(5, {
      policy: policyNamed("quorum"),
      latencyMs: 5,
      create(options) {
        const transport = options.transport as Transport;
        const send: Transport["send"] = (to, frame) => {
          const message = codec.decode(frame);
          // Nobody is notified of the clearing who is asked for it.
          const isLost = isHealed && message?.type === "store" && message.record.key === group;
          if (!isLost) transport.send(to, frame);
        };
        return createCache({ ...options, transport: { ...transport, send } });
      },
    });
    const [first = "", ...rest] = createPlacement({ nodes: cluster.names }).ownersOf(group);
    const [here = "", there = ""] = cluster.names.filter((name) => ![first, ...rest].includes(name));
    const users = cluster.node(here).namespace("users");
    cluster.network.cut([there], rest);
    const clearing = cluster.node(there).namespace("users").clear({ deadlineMs: 100 });
    await expect(cluster.await(clearing)).rejects.toMatchObject({ code: "indeterminate" });
    cluster.network.heal();
    isHealed = true;
    await cluster.await(users.set("a", 1));
    cluster.network.cut([first], [here, there, ...rest]);
    expect(await cluster.await(users.get("a"))).toBe(1);
  });

  test("a get through a second handle to a cleared namespace counts as one hit and no miss", async () => {
    const [, there] = start();
    await cluster.await(there!.clear());
    const cache = cluster.node("n1");
    await cluster.await(cache.namespace("users").set("a", 1));
    const { hits, misses } = cache.getStats();
    const again = cache.namespace("users");
    expect(await cluster.await(again.get("a"))).toBe(1);
    expect(again.getStats()).toMatchObject({ hits: 1, misses: 0 });
    expect(cache.getStats()).toMatchObject({ hits: hits + 1, misses });
  });

  test("takes effect at once on the clearing node, even if an earlier read's response arrives later", async () => {
    let late: (() => void)[] | null = null;
    const create = (setup: CacheSetup) => {
      const { transport } = setup;
      if (transport?.self !== "n1") return createCache(setup);
      const held: Transport = {
        ...transport,
        onFrame: (receive) =>
          transport.onFrame((from, frame) => {
            if (late === null) receive(from, frame);
            else late.push(() => receive(from, frame));
          }),
      };
      return createCache({ ...setup, transport: held });
    };
    cluster = createCluster(3, { nearCopies: {}, create });
    const here = cluster.node("n1").namespace("users");
    await cluster.await(here.set("a", 1));
    await cluster.pass(1100);
    late = [];
    const reading = here.read("a");
    await cluster.clock.flush();
    const answers: readonly (() => void)[] = late;
    late = null;
    await cluster.await(here.clear());
    for (const arrive of answers) arrive();
    await cluster.await(reading);
    expect(await cluster.await(here.get("a"))).toBeUndefined();
  });

  test("with all other nodes down, namespace loads return the loader's value without waiting", async () => {
    const [here] = start();
    await cluster.await(here!.set("a", 1));
    for (const name of ["n2", "n3"]) cluster.crash(name);
    const startedMs = cluster.clock.now().monoMs;
    expect(await cluster.await(here!.lookupOrLoad("a", () => 2))).toEqual({
      status: "loaded",
      value: 2,
      isStored: false,
    });
    const many = await cluster.await(
      here!.getOrLoadMany(["a", "b"], (keys) => new Map(keys.map((key) => [key, 3]))),
    );
    expect([...many.values()].map(({ status }) => status)).toEqual(["loaded", "loaded"]);
    expect(cluster.clock.now().monoMs - startedMs).toBeLessThanOrEqual(20);
    expect((await cluster.await(here!.lookup("a"))).status).toBe("unavailable");
    expect([...(await cluster.await(here!.setMany([["a", 1]]))).values()][0]?.status).toBe("failed");
    await expect(cluster.await(here!.clear())).rejects.toThrow("within");
  });

  test("namespace loads end within their deadline when the other nodes are unreachable", async () => {
    const [here] = start();
    cluster.network.cut(["n1"], ["n2", "n3"]);
    const startedMs = cluster.clock.now().monoMs;
    const options = { deadlineMs: 300 };
    const calls = [
      here!.lookupOrLoad("a", () => 2, options),
      here!.getOrLoadMany(["b"], (keys) => new Map(keys.map((key) => [key, 3])), options),
    ];
    await cluster.await(Promise.allSettled(calls));
    expect(cluster.clock.now().monoMs - startedMs).toBeLessThanOrEqual(310);
  });

  test("namespace calls reject invalid arguments at once, even when no other node is reachable", async () => {
    const [here] = start();
    cluster.network.cut(["n1"], ["n2", "n3"]);
    const calls = [
      here!.get("k\ud800"),
      here!.set("k", 1, 1000, { deadlineMs: 0 }),
      here!.getOrLoad("", () => 1),
      here!.getOrLoad("k", () => 1, { ttl: 1000 } as never),
      here!.lookupOrLoad("k", 5 as never),
      here!.clear({ deadlineMs: 0.5 }),
    ];
    const ends = await Promise.allSettled(calls);
    expect(ends.map((end) => end.status === "rejected" && (end.reason as Error).name)).toEqual(
      calls.map(() => "InvalidArgumentError"),
    );
  });

  test("an aborted namespace load fails with AbortedError without waiting for other nodes", async () => {
    const [here] = start({}, 40);
    const giveUp = new AbortController();
    const { signal } = giveUp;
    const one = here!.getOrLoad("a", () => 1, { signal });
    const many = here!.getOrLoadMany(["a", "b"], () => new Map(), { signal });
    await cluster.pass(5);
    giveUp.abort();
    await expect(one).rejects.toThrow(AbortedError);
    expect([...(await many).values()]).toEqual(
      ["a", "b"].map(() => ({ status: "failed", error: expect.any(AbortedError) })),
    );
  });

  test("after a clear, a read with invalid arguments is rejected without waiting for other nodes", async () => {
    const [here] = start({}, 5);
    await cluster.await(here!.clear());
    await cluster.await(here!.get("a"));
    const wrong = [here!.get(""), here!.lookup(""), here!.read(""), here!.read("a", { deadlineMs: 0 })];
    // The clock stands still, so no answer comes.
    const ends = await Promise.allSettled(wrong);
    expect(ends).toMatchObject(wrong.map(() => ({ reason: expect.any(InvalidArgumentError) })));
    expect(cluster.node("n1").getStats().failuresByKind["invalid-key"]).toBe(3);
  });

  test("is rejected under a policy without versions, and with invalid options", async () => {
    const [here] = start({ policy: policyNamed("naive") });
    await expect(here!.clear()).rejects.toThrow(NotSupportedError);
    await expect(here!.clear({ deadline: 1 } as never)).rejects.toThrow("deadlineMs");
    await expect(here!.clear({ deadlineMs: 0 })).rejects.toThrow("deadlineMs");
    await cluster.await(here!.set("a", 1));
    expect(await cluster.await(here!.get("a"))).toBe(1);
  });
});
