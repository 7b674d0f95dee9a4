import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { setTimeout as wait } from "node:timers/promises";
import { promisify } from "node:util";
import { gunzipSync } from "node:zlib";
import { ms } from "@phyxius/clock";
import { describe, expect, test } from "vitest";
import type { PagePayload } from "../../../sim/campaign/report/page/payload.ts";
import {
  type Sim,
  simulate,
  type SimulateOptions,
  type SimulationFailure,
} from "../../../sim/cli/entries/index.ts";
import {
  CacheError,
  IndeterminateError,
  type Policy,
  policyNamed,
  UnavailableError,
} from "../../../src/index.ts";
import { defined } from "../../support/defined.ts";
import { seedCount } from "../../support/depth.ts";

const SOUND = ["abd", "quorum", "paxos", "multi-paxos", "chain", "async-primary"];
const ONE: SimulateOptions = { seed: 1, report: false, onUnchecked() {} };
const PAIR: SimulateOptions = { ...ONE, nodes: 2, network: { latency: { kind: "constant", delay: "1ms" } } };

const failureOf = (options: SimulateOptions, script: (sim: Sim) => unknown): Promise<SimulationFailure> =>
  simulate({ ...ONE, ...options }, script).then(
    () => assert.fail("the script passed"),
    (error: SimulationFailure) => error,
  );

test.each(SOUND)("%s: a write survives a partition and a crash", (policy) =>
  simulate(
    { nodes: 3, policy, durability: "journal", seeds: 2, invariants: ["replicas-converge"] },
    async (sim) => {
      await sim.node("n1").set("k", "v");
      await sim.sleep(100);
      sim.partition(["n1"], ["n2", "n3"]);
      await sim.sleep(30_000);

      await sim.eventually(async () => expect(await sim.node("n2").get("k")).toBe("v"));
      sim.crash("n2");
      // A primary serves without a majority.
      if (policy !== "async-primary") await expect(sim.node("n3").get("k")).rejects.toThrow(UnavailableError);
      sim.heal();
      await sim.restart("n2");
      await sim.eventually(async () => expect(await sim.node("n1").get("k")).toBe("v"));
    },
  ),
);

describe("fault injection in a script", () => {
  test("delay adds its latency in one direction or both", () =>
    simulate(PAIR, async (sim) => {
      sim.node("n2").onAsk("echo", () => null);
      async function roundTripMs(): Promise<number> {
        const startMs = sim.now();
        await sim.node("n1").ask("n2", "echo", null);
        return Math.round(sim.now() - startMs);
      }
      const delay = sim.delay("n1", "n2", 20, { oneWay: true });
      expect(await roundTripMs()).toBe(22);
      delay.stop();
      sim.delay("n1", "n2", 20);
      expect(await roundTripMs()).toBe(42);
      sim.heal();
      expect(await roundTripMs()).toBe(2);
    }));

  test.each<[string, (sim: Sim) => unknown, (sim: Sim) => unknown]>([
    ["hold", (sim) => sim.hold("n1", "n2"), (sim) => sim.release("n1", "n2")],
    ["pause", (sim) => sim.pause("n2"), (sim) => sim.resume("n2")],
    ["drop", (sim) => sim.drop("n1", "n2", 1), (sim) => sim.heal()],
    ["a one-way partition", (sim) => sim.partition(["n2"], ["n1"], { oneWay: true }), (sim) => sim.heal()],
    ["a timed fault", (sim) => sim.fault({ kind: "clog", machine: "n2", lastsMs: 301 }), () => {}],
  ])("%s blocks a write until it ends", (_name, start, end) =>
    simulate(PAIR, async (sim) => {
      start(sim);
      const writing = sim
        .node("n1")
        .set("k", 1)
        .then(() => "written");
      expect(await Promise.race([writing, sim.sleep(300)])).toBeUndefined();
      end(sim);
      expect(await writing).toBe("written");
    }),
  );

  test.each([
    ["kept", 1],
    ["lost", undefined],
  ] as const)("after a crash with the disk %s, a read finds %s", (disk, value) =>
    simulate({ ...ONE, nodes: 1, durability: "journal" }, async (sim) => {
      const node = sim.node("n1");
      await node.set("k", 1);
      sim.crash("n1", { disk });
      await expect(node.get("k")).rejects.toThrow("n1 is down");
      await sim.restart("n1");
      expect(await node.get("k")).toBe(value);
    }),
  );

  test("a crash makes an open call indeterminate", () =>
    simulate(PAIR, async (sim) => {
      setTimeout(() => sim.crash("n1"), 1);
      await expect(sim.node("n1").set("k", 1)).rejects.toThrow(IndeterminateError);
    }));

  test("a clock that is ahead expires a value early", () =>
    simulate({ ...ONE, nodes: 1 }, async (sim) => {
      await sim.node("n1").set("k", 1, 5000);
      sim.skew("n1", 6000);
      expect(await sim.node("n1").get("k")).toBeUndefined();
    }));

  test.each(["multi-paxos", "async-primary"])(
    "%s: leader() names the successor of an isolated leader",
    (policy) =>
      simulate({ policy, seeds: 3 }, async (sim) => {
        await sim.node("n1").set("k", 1);
        const leader = sim.leader("k");
        const others = sim.nodes.filter((name) => name !== leader);
        sim.partition([leader]);
        await sim.eventually(() => sim.node(defined(others[0])).delete("k"));
        expect(others).toContain(sim.leader("k"));
      }),
  );
});

describe("application code in a simulation", () => {
  test("timers, dates and random numbers are virtual, and depend only on the seed", async () => {
    const drawn: string[] = [];
    async function script(sim: Sim): Promise<void> {
      const startMs = Date.now();
      let ticks = 0;
      const interval = setInterval(() => ticks++, 900);
      await new Promise((resolve) => setTimeout(resolve, 1000));
      await wait(1000);
      clearInterval(interval);
      await promisify(setTimeout)(1000);
      await sim.clock.sleep(ms(1000));
      expect([ticks, new Date().getTime() - startMs]).toEqual([2, 4000]);
      drawn.push(`${Math.random()} ${crypto.randomUUID()} ${new Date().toISOString()}`);
    }
    for (const seed of [1, 1, 2]) await simulate({ seed }, script);
    expect(drawn.map((each) => each === drawn[0])).toEqual([true, true, false]);
  });

  test("real I/O fails the script even if the error is caught, and the globals are restored", async () => {
    const before = [setTimeout, Date, Math.random];
    const { message } = await failureOf({}, () => assert.throws(() => readFileSync("package.json")));
    expect(message).toMatch(/fs.readFileSync was used .* at .*simulate.slow.test.ts:\d+/);
    expect([setTimeout, Date, Math.random]).toEqual(before);
  });

  test("code outside concurrent scripts keeps real time", async () => {
    const times = [Date.now()];
    const scripts = Promise.all([1, 2].map(() => simulate({ seeds: 2 }, (sim) => sim.sleep(5000))));
    while ((await Promise.race([scripts, wait(1)])) === undefined)
      for (let job = 0; job < 100; job++) times.push(await Promise.resolve(Date.now()));
    expect(times.filter((time) => Math.abs(time - Date.now()) > 3_600_000)).toEqual([]);
  });
});

describe("a failing script", () => {
  test("keeps the assertion's fields and stack, and adds the seed and a report of the steps", async () => {
    const error = await failureOf({ seed: undefined, report: undefined }, async (sim) => {
      await sim.node("n1").set("k", { a: 1 });
      sim.partition(["n1"]);
      await sim.node("n2").get("k");
      assert.notEqual(sim.seed, 3);
    });
    expect(error).toMatchObject({ code: "ERR_ASSERTION", actual: 3, seed: 3 });
    expect(error.stack).toMatch(
      /\{ seed: 3 \}.*\nOr set CACHE_SIM_SEED=3 .*\nReport: .*\n.*simulate.slow.test.ts/,
    );
    const [packed] = defined(/H4sI[\w+/=]+/.exec(readFileSync(defined(error.report), "utf8")));
    expect(JSON.parse(gunzipSync(Buffer.from(packed, "base64")).toString()) as PagePayload).toMatchObject({
      operations: [{ request: expect.stringContaining("set k") as string }, { request: "get k" }],
      faults: [{ kind: "partition" }],
      violations: [{ invariant: "script" }],
    });
  });

  test.each<[RegExp, SimulateOptions, (sim: Sim) => unknown]>([
    [/is stuck.*\n.*a promise that no call/, { nodes: 1 }, () => new Promise(() => {})],
    [
      /get\("k"\) on n1 at .*simulate.slow/,
      { nodes: 1 },
      (sim) => (sim.pause("n1"), sim.node("n1").get("k")),
    ],
    [/raise stepsMax[^]*setInterval/, { stepsMax: 9 }, () => new Promise(() => setInterval(() => {}, 1))],
    [/raise limitMs[^]*setTimeout\(9000 ms\) at .*simulate.slow/, { limitMs: 10 }, () => wait(9000)],
    [/still false after 500 ms/, {}, (sim) => sim.eventually(() => false, { timeoutMs: 500 })],
    [/in a timer/, {}, (sim) => (setTimeout(() => assert.fail("in a timer")), sim.sleep(5))],
    [/not awaited/, {}, () => void Promise.reject(new Error("not awaited"))],
    [/inside another script/, {}, () => simulate({}, () => {})],
    [/sim.crash: .*n1.*"n4"/, {}, (sim) => sim.crash("n4")],
    [/sim.drop: share: /, {}, (sim) => sim.drop("n1", "n2", 50)],
    [/abd has no leaders/, {}, (sim) => sim.leader("k")],
    [/^simulate: nodes: /, { nodes: 0 }, () => {}],
    [/did you mean "?paxos/, { policy: "paxoss" }, () => {}],
    [/n1 did not start.*defaultTtlMs/, { durability: "journal", cache: { defaultTtlMs: -1 } }, () => {}],
    [
      /never true/,
      { invariants: [{ name: "own", summary: "Fails.", check: () => [{ summary: "never true" }] }] },
      () => {},
    ],
  ])("reports an error that matches %s", async (message, options, script) => {
    expect((await failureOf(options, script)).message).toMatch(message);
  });
});

describe("automatic checks of a script's calls", () => {
  const paxos = defined(policyNamed("paxos"));
  const dropsThirdWrite: Policy = {
    ...paxos,
    name: "drops-third-write",
    create(kit) {
      const node = paxos.create(kit);
      let count = 0;
      return { ...node, set: (...args) => (++count === 3 ? Promise.resolve() : node.set(...args)) };
    },
  };

  test.each(["aab", "aba"])(
    "a lost write is found without an assertion when the values are %s",
    async (values) => {
      async function script(sim: Sim): Promise<void> {
        for (const name of values) await sim.node("n1").namespace("users").set("k", { name });
      }
      await simulate({ ...ONE, policy: paxos, onUnchecked: assert.fail }, script);
      const { violations } = await failureOf({ policy: dropsThirdWrite }, script);
      expect(violations.map(({ invariant }) => invariant)).toEqual(
        expect.arrayContaining(["linearizable", "acknowledged-writes-survive"]),
      );
      expect(violations.flatMap(({ operations }) => operations.map(({ id }) => id))).toContain("final#1");
    },
  );

  test("accept a read after concurrent writes, and report the results of countKeys as unchecked", async () => {
    const unchecked: string[] = [];
    await simulate({ ...ONE, onUnchecked: (calls) => unchecked.push(calls) }, async (sim) => {
      await Promise.all(sim.nodes.map((name) => sim.node(name).set("k", 1)));
      await sim.node("n1").get("k");
      await sim.node("n1").countKeys();
    });
    expect(unchecked).toEqual(["the results of countKeys()"]);
  });

  test.each([
    ["goes up and down", (round: number) => (round % 2 === 0 ? 1 : -1)],
    ["grows by any amount", () => Math.ceil(Math.random() * 100)],
  ])("a busy counter that %s is checked although crashes leave many outcomes unknown", (_, amountOf) =>
    simulate(
      { ...ONE, policy: "paxos", durability: "journal", seed: undefined, seeds: seedCount(4, 10) },
      async (sim) => {
        const clients = Array.from({ length: 30 }, async (_client, index) => {
          const node = sim.node(`n${1 + (index % 3)}`);
          for (let round = 0; round < 8; round++)
            await node.increment("k", amountOf(round)).catch(() => sim.sleep(50));
        });
        for (const name of sim.nodes) await sim.sleep(60).then(() => sim.restart(name));
        await Promise.all(clients);
      },
    ),
  );

  test("tags, negative entries, locks, snapshots, new members and the audit log work through a node", () =>
    simulate({ ...ONE, policy: "paxos", spares: 1 }, async (sim) => {
      const node = sim.node("n1");
      await node.set("tagged", 1, 5000, { tags: ["tag"] });
      await node.deleteTag("tag");
      await node.getOrLoad("absent", () => undefined, { negativeTtlMs: 5000 });
      await defined(await node.lock("lock")).release();
      for (let count = 0; count < 60; count++) await node.increment("count");
      expect(node.getAuditLog({ type: "cache.update.completed" }).length).toBeGreaterThanOrEqual(60);
      expect(await node.exportTo("/snapshot")).toEqual({ values: 1 });
      await node.changeMembers({ add: ["s1"] });
      expect(await sim.node("s1").get("tagged")).toBeUndefined();
    }));

  async function randomClient(sim: Sim, errors: unknown[]): Promise<void> {
    const pick = <T>(items: readonly T[]): T => items[Math.floor(sim.random() * items.length)] as T;
    for (let step = 0; step < 40; step++) {
      const [node, key, value] = [sim.node(pick(sim.nodes)), pick(["a", "b"]), pick([1, 2, 3, 4])];
      const ttlMs = pick([400, 60_000]);
      await pick<() => Promise<unknown>>([
        () => node.get(key),
        () => node.getMany(["a", "b"]),
        () => node.set(key, value, ttlMs),
        () => node.setMany([[key, value]]),
        () => node.delete(key),
        () => node.touch("a", ttlMs),
        () => node.increment(key, 1, ttlMs),
        () => node.update(key, () => value, ttlMs),
        () => node.getOrLoad(key, () => wait(20, value), { ttlMs }),
        async () => node.compareAndSet(key, (await node.read(key)).version, value),
      ])().catch((error: unknown) => errors.push(error));
      await sim.sleep(pick([0, 0, 5, 600]));
    }
  }

  test.each(SOUND)("%s raises no false alarm for random calls under a scenario's faults", async (policy) => {
    const errors: unknown[] = [];
    for (const scenario of ["partition-heal", "crash-restart"]) {
      await simulate(
        { policy, scenario, seeds: seedCount(1, 30), sweepRunsMax: seedCount(0, 150), onUnchecked() {} },
        (sim) => Promise.all([1, 2, 3].map(() => randomClient(sim, errors))),
      );
    }
    expect(errors.filter((error) => !(error instanceof CacheError))).toEqual([]);
    expect(errors.some((error) => error instanceof UnavailableError)).toBe(true);
  });

  test("random calls reveal that the naive policy is not linearizable", async () => {
    const options = { policy: "naive", nodes: 5, invariants: ["linearizable"] };
    const { message } = await failureOf(options, (sim) =>
      Promise.all([1, 2, 3].map(() => randomClient(sim, []))),
    );
    expect(message).toContain("violate linearizable");
  });
});
