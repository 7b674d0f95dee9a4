import { expect, test } from "vitest";
import { leaseFromItsArrival } from "../../../scenarios/bugs/lease-from-its-arrival.ts";
import { nearStaleness } from "../../../scenarios/bugs/near.ts";
import { preparePlan } from "../../../sim/engine/registry/prepare-plan.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { replay } from "../../../sim/engine/trace/replay.ts";
import { cachePlan, endings } from "../../support/cache-plan.ts";
import { loadedScenario } from "../../support/scenario-files.ts";

/**
 * n1 owns the key, and grants n2 a lease of 100 ms on its near copy. The grant takes 40 ms. Meanwhile the key
 * is overwritten, and the invalidation is lost. n2 reads 115 ms after that write.
 */
const plan = cachePlan({
  cluster: { machines: ["n1", "n2"], replication: 1 },
  clients: [
    { id: "c1", machine: "n1" },
    { id: "c2", machine: "n2" },
  ],
  network: { latency: { kind: "constant", ms: 1 }, loss: 0, duplicate: 0, reorder: 0 },
  operations: [
    { id: "old", client: "c1", atMs: 500, f: "set", key: "k", input: { value: "old", ttlMs: 60_000 } },
    { id: "copy", client: "c2", atMs: 1000, f: "get", key: "k" },
    { id: "new", client: "c1", atMs: 1045, f: "set", key: "k", input: { value: "new", ttlMs: 60_000 } },
    { id: "late", client: "c2", atMs: 1160, f: "get", key: "k" },
  ],
  faults: [
    { kind: "slow-link", from: "n1", to: "n2", factor: 40, startMs: 900, endMs: 1500 },
    { kind: "loss", from: "n1", to: "n2", share: 1, startMs: 1044.5, endMs: 1500 },
  ],
});

test.each([
  ["the arrival of its grant", "old", leaseFromItsArrival.planted, ["bounded-staleness"]],
  ["its request", "new", leaseFromItsArrival.sound, []],
])("if a lease counts from %s, a late read returns the %s value", async (_, value, system, broken) => {
  const { outcome } = await replay(plan, { system, invariants: [nearStaleness] });
  expect(endings(outcome)["late"]).toBe(value);
  expect(outcome.violations.map(({ invariant }) => invariant)).toEqual(broken);
});

test.each([
  ["the arrival of its grant", true, leaseFromItsArrival.planted],
  ["its request", false, leaseFromItsArrival.sound],
])(
  "if a lease counts from %s, a stale read in three runs of late-leases is %s",
  async (_, isStale, system) => {
    const violations = [];
    for (const seed of [1, 2, 3]) {
      const options = { seed, system, policy: "abd", invariants: [nearStaleness.name] };
      const plan = preparePlan(loadedScenario("late-leases"), options);
      violations.push(...(await run(plan, { system, invariants: [nearStaleness] })).violations);
    }
    expect(violations.length > 0).toBe(isStale);
  },
);
