import { AsyncLocalStorage } from "node:async_hooks";
import { expect, test } from "vitest";
import { simulate } from "../../../sim/cli/entries/index.ts";
import { type Cache, createCache, IndeterminateError } from "../../../src/index.ts";
import { defined } from "../../support/defined.ts";

const ONE = { seed: 1, report: false, policy: "paxos" } as const;

async function application(cache: Cache): Promise<unknown[]> {
  const tenant = new AsyncLocalStorage<string>();
  const inLoaders = await Promise.all(
    ["a", "b"].map((name) => tenant.run(name, () => cache.getOrLoad(name, () => tenant.getStore()))),
  );
  tenant.disable();
  const circle = await cache.getOrLoad("c", () => cache.getOrLoad("c", () => 1)).catch(String);
  const [row, bytes, keys, tags] = [{ list: [1] }, new Uint8Array(1), ["a"], ["tag"]];
  const calls = [
    cache.getMany(keys).then((all) => [...all.keys()]),
    cache.set("row", row),
    cache.set("bytes", bytes),
    cache.set("tagged", 1, 60_000, { tags }),
    cache.setMany(new Map([["many", row]])),
    cache.namespace("part").set("row", row),
    cache.set("invalid", { n: Number.NaN }).catch(String),
  ];
  for (const list of [row.list, keys, tags]) list.pop();
  bytes.fill(1);
  const results = await Promise.all(calls);
  await cache.deleteTag("tag");
  const stored = await Promise.all(["row", "bytes", "tagged", "many"].map((key) => cache.get(key)));
  return [inLoaders, circle, results, stored, await cache.namespace("part").get("row")];
}

test.each(["abd", "paxos", "multi-paxos"])(
  "%s: application code gets the same results from a simulated node as from a real cache",
  async (policy) => {
    const cache = createCache();
    const real = await application(cache).finally(() => cache.stop());
    await simulate({ ...ONE, policy }, async (sim) =>
      expect(await application(sim.node("n1"))).toEqual(real),
    );
  },
);

test("a paused node releases a lock, stores a loaded value and responds only when it resumes", () =>
  simulate(ONE, async (sim) => {
    const [one, two] = [sim.node("n1"), sim.node("n2")];
    const lock = defined(await one.lock("job"));
    const slow = (): Promise<number> => sim.sleep(150).then(() => 1);
    one.onAsk("slow", slow);
    const [loaded, asked] = [one.getOrLoad("k", slow), two.ask("n1", "slow", null)];
    await sim.sleep(100);
    sim.pause("n1");
    const released = lock.release();
    expect(lock.isHeld()).toBe(false);
    expect(await Promise.race([asked, sim.sleep(150)])).toBeUndefined();
    expect([await two.lock("job"), await two.get("k")]).toEqual([undefined, undefined]);
    sim.resume("n1");
    await Promise.all([loaded, asked, released]);
    await defined(await two.lock("job")).release();
    expect(await two.get("k")).toBe(1);
  }));

test("a crash aborts the node's locks, and makes a pending release indeterminate", () =>
  simulate(ONE, async (sim) => {
    const [held, releasing] = [
      defined(await sim.node("n1").lock("a")),
      defined(await sim.node("n1").lock("b")),
    ];
    const released = releasing.release();
    await sim.sleep(0.01);
    sim.crash("n1");
    expect([held.signal.aborted, held.isHeld()]).toEqual([true, false]);
    await expect(released).rejects.toThrow(IndeterminateError);
    await held.release();
    await sim.restart("n1");
    await releasing.release();
  }));
