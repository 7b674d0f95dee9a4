import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import { type Sim, simulate } from "../../../sim/cli/entries/index.ts";
import { policyNames } from "../../../src/policies/index.ts";

const ONE = { seed: 1, report: false, policy: "paxos" } as const;
const STRICT = { ...ONE, onUnchecked: (what: string) => expect.fail(what) };

describe("sim.eventually", () => {
  test("starts another attempt after a quarter of its timeout if the first one hangs", () =>
    simulate(STRICT, async (sim) => {
      const nodes = ["n1", "n2"];
      const startMs = sim.now();
      sim.pause("n1");
      await sim.eventually(() => sim.node(nodes.shift() ?? "n2").get("k"));
      expect(Math.round((sim.now() - startMs) / 1000)).toBe(15);
    }));

  test("accepts the result of a slow attempt even after a second attempt has started", () =>
    simulate({ ...STRICT, nodes: 1 }, async (sim) => {
      let attempts = 0;
      const slow = async () => {
        const attempt = ++attempts;
        await sim.sleep(20_000);
        return attempt;
      };
      expect([await sim.eventually(slow), attempts]).toEqual([1, 2]);
    }));

  test("fails and names the open call if every attempt hangs", async () => {
    const script = (sim: Sim) => {
      sim.pause("n1");
      return sim.eventually(() => sim.node("n1").get("k"), { timeoutMs: 8000 });
    };
    await expect(simulate({ ...ONE, nodes: 1 }, script)).rejects.toThrow(
      'no attempt ended within 8000 ms. The script is waiting for get("k") on n1.',
    );
  });
});

describe("a script's listeners after their node restarts", () => {
  test("a followChanges listener learns of the gap and of later changes, until it is removed", () =>
    simulate(STRICT, async (sim) => {
      const seen: (string | null)[] = [];
      const stop = await sim.node("n2").followChanges((change) => seen.push(change?.key ?? null));
      await sim.restart("n2");
      await sim.sleep(1000);
      await sim.node("n1").set("followed", 1);
      await sim.sleep(1000);
      stop();
      await sim.restart("n2");
      await sim.node("n1").set("ignored", 1);
      await sim.sleep(1000);
      expect([...new Set(seen)]).toEqual([null, "followed"]);
    }));

  test("an onAsk handler still responds, and a listener that subscribes again gets each event once", () =>
    simulate(STRICT, async (sim) => {
      const node = sim.node("n2");
      const [kept, renewed] = [[], []] as [string[], string[]];
      const renewedListener = ({ type }: { type: string }) => renewed.push(type);
      node.onAsk("ping", () => "pong");
      node.subscribe(({ type }) => kept.push(type));
      node.subscribe(renewedListener);
      await sim.restart("n2");
      node.subscribe(renewedListener);
      await node.set("k", 1);
      expect(await sim.node("n1").ask("n2", "ping", null)).toBe("pong");
      for (const types of [kept, renewed])
        expect(types.filter((type) => type === "cache.set.completed")).toHaveLength(1);
    }));
});

describe("calls that the policy does not support", () => {
  const tryLock = (sim: Sim) =>
    sim
      .node("n1")
      .lock("job")
      .catch(() => null);

  test("fail the script as untested if it makes no other calls", async () => {
    await expect(simulate({ ...ONE, policy: "abd" }, tryLock)).rejects.toThrow(
      "untested: the policy abd rejected all its calls (lock) with NotSupportedError",
    );
  });

  test("cause a warning if other calls work", async () => {
    const warnings: string[] = [];
    await simulate({ ...ONE, policy: "abd", onUnchecked: (what) => warnings.push(what) }, async (sim) => {
      await sim.node("n1").set("k", 1);
      await tryLock(sim);
    });
    expect(warnings).toContain("the calls of lock that the policy abd rejected with NotSupportedError");
  });
});

test.each([
  ["memory", "crash machine n1 (memory lost)"],
  ["journal", "crash machine n1 (disk kept)"],
] as const)("with durability %s, the timeline shows a plain crash as %j", async (durability, text) => {
  const script = async (sim: Sim) => {
    sim.crash("n1");
    await sim.sleep(1);
    throw new Error("show the timeline");
  };
  await expect(simulate({ ...ONE, durability }, script)).rejects.toThrow(text);
});

describe("in a Vitest test", () => {
  test("failures of expect.soft are reported together, with their seed", async () => {
    const script = (sim: Sim) => {
      expect.soft(sim.seed).toBeLessThan(2);
      expect.soft(sim.seed).toBe(1);
    };
    await expect(simulate({ seeds: 3, nodes: 1, report: false }, script)).rejects.toThrow(
      /^expected 2 to be less than 2\nexpected 2 to be 1[^]*Failed with seed 2/,
    );
  });

  describe.each([
    ["times out", 1, "Test timed out"],
    ["forgets await", undefined, "Write await before simulate()"],
  ])("a simulation in a test that %s", (_, timeout, message) => {
    let runCount = 0;
    let messages: string[] = [];

    test.fails(
      "makes the test fail (expected failure)",
      { ...(timeout && { timeout }) },
      async ({ onTestFailed }) => {
        onTestFailed(
          ({ task }) => void (messages = (task.result?.errors ?? []).map((error) => error.message)),
        );
        const running = simulate({ seeds: 100_000, nodes: 1, report: false }, () => void runCount++);
        if (timeout !== undefined) await running;
      },
    );

    test("names the cause in the failure, and runs no further seed during the next test", async () => {
      const countBefore = runCount;
      await simulate({ ...ONE, nodes: 1 }, () => {});
      await sleep(1);
      expect(runCount).toBe(countBefore);
      expect(messages).toEqual([expect.stringContaining(message)]);
    });
  });
});

test("no run starts after the option signal is aborted", async () => {
  const controller = new AbortController();
  const seeds: number[] = [];
  const running = simulate({ seeds: 5, nodes: 1, signal: controller.signal }, (sim) => {
    if (seeds.push(sim.seed) === 2) controller.abort(new Error("enough"));
  });
  await expect(running).rejects.toThrow("enough");
  expect(seeds).toEqual([1, 2]);
});

test("the types that an editor completes list every built-in policy", () => {
  const path = (file: string) => new URL(`../../../${file}`, import.meta.url);
  const namesOf = (file: string, type: string) =>
    new RegExp(`type ${type} =([^;]*);`).exec(readFileSync(path(file), "utf8"))?.[1]?.match(/[\w-]+/g);
  expect(namesOf("sim/cache/script/script-setup.ts", "BuiltInPolicyName")).toEqual(policyNames);
});
