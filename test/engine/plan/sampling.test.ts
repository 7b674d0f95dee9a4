import { describe, expect, test } from "vitest";
import { cacheSystem } from "../../../sim/cache/cache.ts";
import { knownNames } from "../../../sim/cli/known.ts";
import { planSchema } from "../../../sim/engine/contract/plan.ts";
import { sumOf } from "../../../sim/engine/kernel/collections.ts";
import { drawPlan } from "../../../sim/engine/plan/draw/draw-plan.ts";
import { keyGroups } from "../../../sim/engine/plan/key-groups.ts";
import { loadScenario } from "../../../sim/engine/plan/load/load-scenario.ts";

function load(workload: object = {}, others: object = {}) {
  const scenario = {
    name: "large",
    story: "A large cache.",
    cluster: { machines: 3, replication: 1 },
    cache: { eviction: "lru", limits: { recordsMax: 60_000 } },
    origin: { concurrency: 25, serviceTime: "10ms" },
    workload: {
      rate: 5000,
      keys: 1_000_000,
      popularity: { kind: "zipf", exponent: 0.9 },
      mix: { get: 9, set: 1 },
      ...workload,
    },
    phases: { safety: "40s", settle: "2s" },
    ...others,
  };
  return loadScenario(JSON.stringify(scenario), "large.json", knownNames);
}

function planOf(workload: object = {}) {
  const loaded = load(workload);
  if (!loaded.ok) throw new Error(JSON.stringify(loaded));
  const plan = drawPlan(loaded.value, { seed: 1, system: cacheSystem, policy: "quorum", invariants: [] });
  return { plan, requests: plan.operations.filter(({ atMs }) => atMs < plan.phases.settleMs) };
}

test.each([0, 0.9, 1, 1.4])("groups of keys have the shares of Zipf's law with exponent %d", (exponent) => {
  const weights = Array.from({ length: 5030 }, (_, index) => (index + 1) ** -exponent);
  const total = sumOf(weights, Number);
  const groups = [...keyGroups({ kind: "zipf", exponent }, weights.length, 100)];
  expect(sumOf(groups, ({ size }) => size)).toBe(weights.length);
  for (const { first, size, share } of groups) {
    expect(share).toBeCloseTo(sumOf(weights.slice(first, first + size), Number) / total, 6);
    expect(size === 1 || share <= 0.04).toBe(true);
  }
});

describe("a test plan that simulates only a sample of the traffic", () => {
  test("scales down the request count and memory limit, but not the origin database's concurrency", () => {
    const { plan, requests } = planOf();
    expect(planSchema.parse(plan)).toMatchObject({
      sampling: { factor: 200, realKeys: 1_000_000 },
      // Each node also stores a third of the six or seven extra hot keys.
      thresholds: { recordsMax: 60_000 / 200 + 2 },
      origin: { concurrency: 25 },
    });
    expect(requests).toHaveLength((5000 * 40) / 200);
    expect(requests.filter(({ f }) => f === "set").length / requests.length).toBeCloseTo(0.1, 2);
  });

  test("gives each machine its real share of the hot keys' traffic", () => {
    const { plan, requests } = planOf({ popularity: { kind: "hot", keys: 150, share: "100%" } });
    const real = Array.from({ length: 150 }, (_, index) => ({ key: `k${index + 1}` }));
    for (const machine of plan.cluster.machines) {
      const shareOf = (all: readonly { key: string }[]): number =>
        all.filter(({ key }) => cacheSystem.owners(key, plan)?.[0] === machine).length / all.length;
      expect(shareOf(requests)).toBeCloseTo(shareOf(real), 1);
    }
  });
});

test.each([
  ["needs an origin", {}, { origin: undefined }],
  ["loadsMax cannot be scaled", {}, { cache: { limits: { loadsMax: 50 } } }],
  ["a bandwidth cannot be scaled", {}, { network: { bandwidth: "10MB/s" } }],
  ["default capacity", {}, { cache: undefined }],
  ["set workload.sample to 0.5%", { sample: "0.1%" }, {}],
  ["within one timeout", { sample: "0.5%" }, { application: { timeout: "100ms" } }],
  ["within application.ttl", { sample: "0.5%" }, { application: { ttl: "2s" } }],
  ["at most 100000 of the 1000000 keys", { sample: "100%" }, {}],
  ["from 0.01% to 50%", { sample: "0%" }, {}],
  ["at most 20000000 requests", { rate: 5_000_000 }, {}],
  ["at most 100000000", { keys: 1_000_000_000 }, {}],
])("a scenario that cannot be sampled is rejected: %s", (message, workload, others) => {
  expect(JSON.stringify(load(workload, others))).toContain(message);
});
