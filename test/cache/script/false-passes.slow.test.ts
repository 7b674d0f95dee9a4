import { afterEach, expect, test, vi } from "vitest";
import { type Sim, simulate } from "../../../sim/cli/entries/index.ts";
import { UnavailableError } from "../../../src/index.ts";
import { Room } from "../../../src/storage/store/room.ts";
import { cachePlan, replayCache } from "../../support/cache-plan.ts";
import { brokenPaxos } from "../../support/result-bugs.ts";

const ONE = { seed: 1, report: false, policy: "paxos" } as const;

afterEach(() => void vi.restoreAllMocks());

test.each(["getOrLoad", "lookup"])("%s must not find an expired negative entry", async (method) => {
  async function script(sim: Sim): Promise<void> {
    const node = sim.node("n1");
    await node.getOrLoad("k", () => undefined, { negativeTtlMs: 500 });
    for (const ms of [100, 600]) {
      await sim.sleep(ms);
      await (method === "lookup" ? node.lookup("k") : node.getOrLoad("k", () => 1));
    }
  }
  const policy = brokenPaxos((node) => ({
    fill: (operation, value, ttlMs, seen) => node.fill(operation, value, 2 * ttlMs, seen),
  }));
  await simulate(ONE, script);
  await expect(simulate({ ...ONE, policy }, script)).rejects.toThrow("found a negative entry");
});

test("a node must not evict below its limit in bytes, in a script or in a plan", async () => {
  const keys = ["a", "b", "c", "d"];
  const limits = { bytesMax: 350, stubsMax: 10 };
  const runScript = (): Promise<void> =>
    simulate({ ...ONE, cache: { eviction: "lru", limits } }, async (sim) => {
      for (const key of keys) await sim.node("n1").set(key, key.repeat(100));
    });
  const plan = cachePlan({
    operations: keys.map((key, index) => ({
      id: key,
      client: "c1",
      atMs: 100 * (index + 1),
      f: "set",
      key,
      input: { value: key.repeat(100) },
    })),
    thresholds: limits,
    phases: { healMs: 1500, settleMs: 5000, endMs: 6000 },
  });
  await runScript();
  expect((await replayCache(plan)).outcome.violations).toEqual([]);

  vi.spyOn(Room.prototype, "mustEvict").mockImplementation(({ bytes }) => 2 * bytes > limits.bytesMax);
  await expect(runScript()).rejects.toThrow('A node evicted "a"');
  expect((await replayCache(plan)).outcome.violations).toMatchObject([{ invariant: "bounds" }]);
});

test("a key that stays unreadable fails the script, unless onUnchecked accepts that", async () => {
  const policy = brokenPaxos(() => ({ get: () => Promise.reject(new UnavailableError("recovering")) }));
  const script = (sim: Sim): Promise<void> => sim.node("n1").set("k", 1);
  await expect(simulate({ ...ONE, policy }, script)).rejects.toThrow(/did not recover.*"k".*recovering/);
  const unchecked: string[] = [];
  await simulate({ ...ONE, policy, onUnchecked: (what) => unchecked.push(what) }, script);
  expect(unchecked).toEqual([expect.stringContaining("unreadable")]);
});

test.each<[string, (sim: Sim) => unknown]>([
  ['get("k") on n1', (sim) => void sim.node("n1").get("k")],
  [
    "sim.sleep(5)",
    (sim) =>
      void (async () => {
        await sim.sleep(5);
      })(),
  ],
  [
    "sim.eventually()",
    (sim) => {
      void sim.eventually(() => false);
      return sim.sleep(250);
    },
  ],
])("a script that does not await %s is untested", async (what, script) => {
  await expect(simulate(ONE, script)).rejects.toThrow(`returned without waiting for ${what}`);
});

test("background loops, unawaited writes and unused timeouts are no missing await", async () => {
  const result = simulate(ONE, async (sim) => {
    void (async () => {
      for (;;) await sim.sleep(50);
    })();
    void (async () => {
      for (;;) await sim.node("n2").get("k");
    })();
    await sim.sleep(100);
    void sim.node("n1").set("k", 1);
    await Promise.race([Promise.resolve(), sim.sleep(1000)]);
  });
  await expect(result).resolves.toBeUndefined();
});
