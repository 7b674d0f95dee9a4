import { ms } from "@phyxius/clock";
import { expect, test } from "vitest";
import { bugs } from "../../../scenarios/bugs/index.ts";
import { drawPlan, run } from "../../../sim/cli/entries/index.ts";
import { createCacheSystem } from "../../../sim/cache/cache.ts";
import { missingEvidence, withRequested } from "../../../sim/engine/contract/run-evidence.ts";
import type { Policy, PolicyKit } from "../../../src/index.ts";
import { abd } from "../../../src/policies/abd.ts";

const SCENARIO = { name: "tiny", story: "One read.", workload: { clients: 1, operations: 1 } };

function seedsWithAll(settings: object, count: number) {
  const seeds = Array.from({ length: count }, (_, index) => index + 1);
  return seeds.filter((seed) => drawPlan({ ...SCENARIO, ...settings }, { seed }).monitors === undefined);
}

test.each([{}, { worlds: "small" }])(
  "the full set of runtime checks is off by default for every seed, with settings %o",
  (settings) => {
    expect(seedsWithAll(settings, 20)).toEqual([]);
  },
);

test.each([
  [{}, false],
  [{ monitors: "all" as const }, true],
  [{ invariants: ["no-needless-messages"] }, true],
])("with settings %o, the check for unnecessary messages is enabled: %s", (settings, isCounted) => {
  expect(drawPlan({ ...SCENARIO, ...settings }).invariants.includes("no-needless-messages")).toBe(isCounted);
});

test("small worlds have operations for every seed, even if the mix has neither get nor set", () => {
  const workload = { clients: 1, operations: 3, protocol: "redis", mix: { pipeline: 1 } } as const;
  for (let seed = 1; seed <= 20; seed++) {
    const { operations } = drawPlan({ ...SCENARIO, worlds: "small", workload }, { seed });
    expect(operations.map(({ f }) => f).join()).toMatch(/pipeline/i);
  }
});

test.each(["messages", "connections"] as const)(
  "a policy that repeats each read is found to send needless requests over %s",
  async (transport) => {
    const repeating: Policy = {
      ...abd,
      create(kit) {
        const node = abd.create(kit);
        const get: typeof node.get = async (operation) =>
          (await Promise.all([1, 2, 3, 4, 5].map(async () => node.get(operation))))[0] ?? null;
        return { ...node, get };
      },
    };
    const scenario = { ...SCENARIO, cluster: { transport }, invariants: ["no-needless-messages"] };
    const plan = drawPlan(scenario, { policy: "abd" });
    expect((await run(plan)).violations).toEqual([]);
    const { violations } = await run(plan, { system: createCacheSystem([repeating]) });
    expect(violations.map(({ invariant }) => invariant)).toContain("no-needless-messages");
  },
);

test("a policy that leaks timers passes the default checks, and fails when all runtime checks are enabled", async () => {
  const withTimers: Policy = {
    ...abd,
    create(kit) {
      for (let count = 0; count < 50; count++) void kit.clock.sleep(ms(3_600_000));
      return abd.create(kit);
    },
  };
  const system = createCacheSystem([withTimers]);
  const plan = { ...drawPlan(SCENARIO, { policy: "abd" }), progress: { limitMs: 1000 } };
  expect((await run(plan, { system })).violations).toEqual([]);
  for (const change of [{ monitors: "all" as const }, { rules: [] }]) {
    const { violations } = await run({ ...plan, ...change }, { system });
    expect(violations[0]?.summary).toMatch(/had too many timers/);
  }
});

test("with sampled runtime checks, the first seeds and a fraction of the later ones run the full set", () => {
  const seeds = seedsWithAll({ monitors: "sampled" }, 410);
  expect(seeds[9]).toBe(10);
  expect(seeds.length - 10).toBeGreaterThan(35);
  expect(seeds.length - 10).toBeLessThan(65);
});

test.each([{ monitors: "all" }, { monitors: "sampled", worlds: "small" }])(
  "every seed runs the full set of runtime checks with the settings %o",
  (settings) => {
    expect(seedsWithAll(settings, 20)).toHaveLength(20);
  },
);

test.each(["last-arrival-wins", "votes-at-once", "forgets-deletes-early"])(
  "the basic runtime checks find the planted bug %s, and report nothing without it",
  async (name) => {
    const { scenario, base, planted, sound } = bugs.find((bug) => bug.name === name)!;
    const plan = { ...drawPlan(`scenarios/${scenario}.yaml`, { policy: base }), monitors: "basic" as const };
    const { violations } = await run(plan, { system: planted });
    expect(violations.map(({ invariant }) => invariant)).toContain("no-contradiction");
    expect((await run(plan, { system: sound })).violations).toEqual([]);
  },
);

const startTimer = ({ timers }: PolicyKit) => timers.after(3_600_000, () => {});
const openRequest = ({ messages }: PolicyKit) => messages.open({ kind: "copy", key: "k1" }, () => {});

test.each([
  ["a timer for each write", startTimer, false, ["timers"]],
  ["a request for each write", openRequest, false, ["requests"]],
  ["a timer for each key", startTimer, true, []],
  ["a request for each key", openRequest, true, []],
])(
  "the default leak check flags growth per write but not per key: a policy that keeps %s",
  async (_title, acquire, isPerKey, leaked) => {
    const policy: Policy = {
      ...abd,
      name: "./own.ts",
      create(kit) {
        // Any fixed number of background timers is allowed.
        for (let count = 0; count < 50; count++) startTimer(kit);
        const node = abd.create(kit);
        const keys = new Set<string>();
        return {
          ...node,
          set(operation, value, ttlMs) {
            if (!isPerKey || !keys.has(operation.key)) acquire(kit);
            keys.add(operation.key);
            return node.set(operation, value, ttlMs);
          },
        };
      },
    };
    const workload = { clients: 1, operations: 50, keys: 20, mix: { set: 1 } };
    const plan = drawPlan({ ...SCENARIO, workload }, { policy: "abd" });
    const { violations } = await run(
      { ...plan, policy: policy.name, progress: { limitMs: 1000 } },
      { system: createCacheSystem([policy]) },
    );
    expect([
      ...new Set(violations.map(({ summary }) => /had (?:\d+|too many) (\w+)/.exec(summary)?.[1])),
    ]).toEqual(leaked);
  },
);

test.each(["no-needless-messages", "no-needless-waits"])(
  "an explicitly requested %s is reported as impossible to check if the policy does not declare its roundTrips",
  async (name) => {
    const invariants = [name];
    const system = createCacheSystem([{ ...abd, roundTrips: undefined }]);
    const { evidence } = await run(drawPlan({ ...SCENARIO, invariants }, { policy: "abd" }), { system });
    expect(missingEvidence(evidence)).toEqual([]);
    expect(missingEvidence(withRequested(evidence, { invariants }))).toMatchObject([
      { invariant: name, summary: expect.stringContaining("roundTrips") },
    ]);
  },
);
