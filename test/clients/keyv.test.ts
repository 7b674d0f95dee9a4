import { createRequire } from "node:module";
import { Keyv } from "keyv";
import * as vitest from "vitest";
import { simulate } from "../../sim/cli/entries/index.ts";
import { type Cache, createCache, createInMemoryNetwork, joinCluster } from "../../src/index.ts";
import { KeyvPhyxius } from "../../src/keyv/index.ts";
import { defined } from "../support/defined.ts";

const { afterAll, beforeAll, describe, expect, onTestFinished, test } = vitest;

type Suite = (runner: typeof vitest, keyv: typeof Keyv, store: () => KeyvPhyxius) => void;
const load = createRequire(new URL("caches/package.json", import.meta.url));
const suites = load("@keyv/test-suite") as Record<"default" | "keyvIteratorTests", Suite>;
const Keyv6 = (load("keyv6") as { Keyv: typeof Keyv }).Keyv;

function startNodes(count: number): Cache[] {
  const nodes = Array.from({ length: count }, (_, index) => `n${index + 1}`);
  const network = createInMemoryNetwork({ nodes });
  return nodes.map((node) => createCache({ transport: network.join(node), onProblem() {} }));
}

async function stopAll(caches: readonly Cache[]): Promise<void> {
  await Promise.all(caches.map((cache) => cache.stop()));
}

describe.each([1, 3])("Keyv's adapter suite on %i nodes", (count) => {
  let caches: Cache[];
  let storeCount = 0;
  beforeAll(() => void (caches = startNodes(count)));
  afterAll(() => stopAll(caches));
  const store = () => new KeyvPhyxius(defined(caches[storeCount++ % count]));
  suites.default(vitest, Keyv, store);
  suites.keyvIteratorTests(vitest, Keyv, store);
});

describe.each([
  [5, Keyv],
  [6, Keyv6],
])("Keyv %i", (version, Client) => {
  const keyvOn = (cache: Cache, namespace = "app") =>
    new Client({ store: new KeyvPhyxius(cache), namespace, throwOnErrors: true });

  function threeNodes(): [Cache, Cache, Cache] {
    const caches = startNodes(3);
    onTestFinished(() => stopAll(caches));
    return caches as [Cache, Cache, Cache];
  }

  test("a value without a TTL outlives the cache's default, and one with a TTL leaves the cache", async () => {
    await simulate({ nodes: 3, seeds: 1 }, async (sim) => {
      const [writer, reader] = [keyvOn(sim.node("n1")), keyvOn(sim.node("n2"))];
      await writer.set("forever", 1);
      await writer.set("brief", 2, 5000);
      expect(await reader.get(["brief", "absent", "forever", "brief"])).toEqual([2, undefined, 1, 2]);
      await sim.sleep(360_000);
      expect(await sim.node("n3").countKeys({ namespace: version === 5 ? "keyv:app" : "keyv" })).toBe(1);
      expect(await reader.get(["forever", "brief"])).toEqual([1, undefined]);
    });
  });

  test("clear on another node removes only the keys of its namespace", async () => {
    const [first, second] = threeNodes();
    const stores = [keyvOn(first, "a"), keyvOn(first, "b"), first.namespace("a"), first];
    for (const [index, store] of stores.entries()) await store.set("k", index);
    await keyvOn(second, "a").clear();
    const readers: { get(key: string): Promise<unknown> }[] = stores;
    expect(await Promise.all(readers.map((store) => store.get("k")))).toEqual([undefined, 1, 2, 3]);
  });

  test("writes, iterates and deletes several pages of keys", async () => {
    const [first, second] = threeNodes();
    const keyv = keyvOn(first);
    const entries = Array.from({ length: 2500 }, (_, value) => ({ key: `k:${value}`, value }));
    expect(await keyv.setMany(entries)).toEqual(entries.map(() => true));
    const found: typeof entries = [];
    for await (const [key, value] of keyvOn(second).iterator?.(undefined) ?? []) found.push({ key, value });
    expect(found.toSorted((a, b) => a.value - b.value)).toEqual(entries);
    expect(await keyv.deleteMany(["k:0", "absent"])).toEqual(version === 5 ? false : [true, false]);
    expect(await keyv.hasMany(["k:0", "k:1"])).toEqual([false, true]);
  });

  test("reports an outage as an error, also for batches", async () => {
    await simulate({ nodes: 3, seeds: 1 }, async (sim) => {
      const keyv = keyvOn(sim.node("n1"));
      await keyv.set("k", 1);
      sim.partition(["n1"], ["n2", "n3"]);
      const unavailable = { code: "unavailable" };
      await expect(keyv.get("k")).rejects.toMatchObject(unavailable);
      await expect(keyv.get(["k"])).rejects.toMatchObject(unavailable);
      await expect(keyv.setMany([{ key: "k", value: 2 }])).rejects.toMatchObject(unavailable);
      await expect(keyv.deleteMany(["k"])).rejects.toMatchObject(unavailable);
    });
  });

  test("rejects a cache or a namespace as its store, and names the adapter", async () => {
    function expectRejected(cache: Cache): void {
      for (const store of [cache, cache.namespace("users")])
        expect(() => new Client({ store })).toThrow("new KeyvPhyxius(cache)");
    }
    expectRejected(threeNodes()[0]);
    await simulate({ nodes: 1, seeds: 1 }, async (sim) => expectRejected(sim.node("n1")));
    const member = await joinCluster({ listen: 0 });
    onTestFinished(() => member.stop());
    expectRejected(member);
  });
});

test("the adapter rejects a namespace or a promise in place of the cache", () => {
  const cache = createCache();
  onTestFinished(() => cache.stop());
  for (const wrong of [cache.namespace("users"), Promise.resolve(cache), undefined])
    expect(() => new KeyvPhyxius(wrong as never)).toThrow("needs the cache itself");
});
