import { describe, expect, test } from "vitest";
import { knownNames } from "../../../sim/cli/known.ts";
import { clientPlaces, sharesOf } from "../../../sim/engine/plan/scenario/client-places.ts";
import { planSchema } from "../../../sim/engine/contract/plan.ts";
import { checkPlan } from "../../../sim/engine/plan/load/load-plan-check.ts";
import { loadScenario } from "../../../sim/engine/plan/load/load-scenario.ts";
import { checkScenario } from "../../../sim/engine/plan/scenario/scenario-check.ts";
import { crash, measuring, planWith, scenarioWith } from "../check/measures/measured-run.ts";

const network = {
  latency: { kind: "constant", delay: "1ms" },
  regions: { jitter: 0, roundTrips: { us: { eu: "80ms", asia: "160ms" }, eu: { asia: "220ms" } } },
};
const cluster = { machines: 3, zones: { us: ["n1", "n2"], eu: ["n3"] } };

function clientsPerPlace(workload: object): Record<string, number> {
  const plan = planWith("abd", { cluster, network, workload: { operations: 1, ...workload } });
  expect(checkPlan(planSchema.parse(plan), knownNames)).toEqual([]);
  const counts: Record<string, number> = {};
  for (const { id, machine, region } of plan.clients)
    if (/^c\d+$/.test(id)) counts[region?.name ?? machine] = (counts[region?.name ?? machine] ?? 0) + 1;
  return counts;
}

test.each([
  [
    { clients: 10, from: { eu: "70%", us: "20%", asia: "10%" } },
    { n3: 7, n1: 1, n2: 1, asia: 1 },
  ],
  [
    { clients: 4, from: ["eu", "eu", "n2", "eu"] },
    { n3: 3, n2: 1 },
  ],
  [
    { clients: 2, from: ["us", "eu"] },
    { n1: 1, n3: 1 },
  ],
  [
    { clients: 3, from: { n1: "33%", eu: "33%", asia: "33%", n2: 0 } },
    { n1: 1, n3: 1, asia: 1 },
  ],
  [
    { rate: 1, operations: undefined, from: { eu: "90%", asia: "10%" } },
    { n3: 9, asia: 1 },
  ],
])("the workload %j spreads its clients over machines and regions as %j", (workload, expected) => {
  expect(clientsPerPlace(workload)).toEqual(expected);
});

test.each([
  [{ clients: 2, from: ["us", "eu", "asia"] }, '"asia" would get no client: set workload.clients to 3'],
  [{ from: { eu: "70%", us: "30%" } }, "4 clients cannot have these shares: set workload.clients to 10"],
  [{ from: { mars: "100%" } }, "mars"],
  [{}, '"asia" has no machine, and so no clients'],
])("the workload %j is rejected because its clients cannot be placed as requested", (workload, message) => {
  expect(checkScenario(scenarioWith({ cluster, network, workload }), knownNames)).toMatchObject([
    { message: expect.stringContaining(message) },
  ]);
});

test.each([
  [{ eu: "70%", us: "20%" }, 90],
  [{}, 0],
])("the shares %j are rejected with their sum", (from, sum) => {
  const text = JSON.stringify({ name: "s", story: "S.", workload: { from } });
  expect(loadScenario(text, "s.json", knownNames)).toMatchObject({
    problems: [{ message: `expected shares that add up to 100%, but these add up to ${sum}%` }],
  });
});

describe("a client in a region without machines", () => {
  const workload = { from: "asia", clients: 1, rate: 5, begins: "3s", operations: 5, mix: { get: 1 } };

  test("waits for the round trip to the nearest zone, and for the quorum there", async () => {
    const measure = await measuring(planWith("abd", { cluster, network, workload }));
    expect(await measure("read-p50")).toBeCloseTo(160 + 2, 1);
  });

  test("calls the next nearest zone while the nearest is down", async () => {
    const zones = { us: ["n1"], eu: ["n2", "n3"] };
    const fields = { cluster: { machines: 3, zones }, network, workload, faults: [crash("n1", 2, 8)] };
    const measure = await measuring(planWith("abd", fields));
    expect(await measure("read-p50")).toBeCloseTo(220 + 2, 1);
  });
});

test("a parsed scenario keeps workload.from as a list of names, which programs may read and replace", () => {
  expect(clientPlaces.parse(["eu", "us", "eu"])).toEqual(["eu", "us", "eu"]);
  expect(sharesOf(clientPlaces.parse({ eu: "70%", us: "30%", asia: "0%" }))).toEqual([
    { place: "eu", share: 0.7 },
    { place: "us", share: 0.3 },
  ]);
});
