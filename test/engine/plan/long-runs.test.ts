import { expect, test } from "vitest";
import { cacheSystem } from "../../../sim/cache/cache.ts";
import { invariantByName, invariants } from "../../../sim/cache/invariants/index.ts";
import { defaultRunLimitMs } from "../../../sim/campaign/search/campaign.ts";
import { progressBar } from "../../../sim/cli/progress.ts";
import { createAuditLedger } from "../../../sim/engine/contract/audit-ledger.ts";
import { type Plan, planSchema } from "../../../sim/engine/contract/plan.ts";
import type { Traffic } from "../../../sim/engine/contract/traffic.ts";
import { planOperationCount } from "../../../sim/engine/plan/arrivals.ts";
import { withTrafficListed } from "../../../sim/engine/plan/draw/draw-traffic.ts";
import { sampledChecksOf, shortenedForRerun } from "../../../sim/engine/plan/draw/long-run.ts";
import { checkPlan } from "../../../sim/engine/plan/load/load-plan-check.ts";
import { loadScenario } from "../../../sim/engine/plan/load/load-scenario.ts";
import { namesOf } from "../../../sim/engine/registry/registry.ts";
import { planSize } from "../../../sim/engine/shrink/plan-size.ts";
import { shrink } from "../../../sim/engine/shrink/shrink.ts";
import { crash, measuring, planWith, runChecked, scenarioWith } from "../check/measures/measured-run.ts";

const known = namesOf({ systems: [cacheSystem], invariants });

/** The arrivals in each second from 1 s to 11 s. */
function arrivalsBySecond(workload: object): number[] {
  const { operations } = planWith("abd", { workload });
  return Array.from(
    { length: 10 },
    (_, i) => operations.filter(({ atMs }) => Math.floor(atMs / 1000) === i + 1).length,
  );
}

test("evenly spaced requests follow a rate schedule with steps, pauses and ramps", () => {
  const rate = [
    { rate: 10 },
    { at: "3s", rate: 0 },
    { at: "4s", rate: "60/s", ramp: "3s" },
    { at: "8s", rate: 20, ramp: "2s" },
  ];
  expect(arrivalsBySecond({ rate, arrivals: "even" })).toEqual([10, 10, 0, 10, 30, 50, 60, 50, 30, 20]);
});

test("Poisson arrivals follow a ramp that starts before the clients do", () => {
  for (const [index, count] of arrivalsBySecond({ rate: [{ rate: 440, ramp: "11s" }] }).entries()) {
    const mean = 40 * (index + 1.5);
    expect(Math.abs(count - mean)).toBeLessThan(3.5 * Math.sqrt(mean));
  }
});

test.each([
  ["rate: [{ at: 2s, rate: 5, ramp: 2s }, { at: 3s, rate: 9 }]", "from 4s on"],
  ["rate: [{ rate: 5 }, { rate: 9 }]", "when the step before is complete"],
  ["rate: [{ rate: fast }]", "operations per second"],
  ["rate: [{ rate: 0 }]", "a rate above 0"],
  ["rate: [{ rate: 5 }, { at: 1h, rate: 9 }]", "has no effect"],
  ["rate: [{ rate: 5 }, { at: 1s, rate: 900k/s }]", "at most 1100000 operations"],
  ["keys: 100001", "100000"],
])("the workload { %s } is rejected for an invalid rate schedule or too many keys", (workload, message) => {
  expect(loadScenario(`name: x\nstory: x\nworkload: { ${workload} }`, "x.yaml", known)).toMatchObject({
    problems: [{ message: expect.stringContaining(message) }],
  });
});

test("the plan of a million operations on 100,000 keys is small and valid", () => {
  const plan = planWith("abd", { cluster: { machines: 3 }, workload: { rate: "100k/s", keys: 100_000 } });
  expect(planOperationCount(plan)).toBe(1_000_000 + 3 * 250);
  expect(new Set(plan.keySample?.keys).size).toBe(250);
  expect(JSON.stringify(plan).length).toBeLessThan(100_000);
  expect(checkPlan(planSchema.parse(JSON.parse(JSON.stringify(plan))), known)).toEqual([]);
  expect(defaultRunLimitMs(planOperationCount(plan))).toBeGreaterThan(3_600_000);
});

test("lazily generated traffic gives the same run and measures as a list of operations", async () => {
  const workload = {
    rate: [{ rate: 30 }, { at: "9s", rate: "50k/s" }],
    ttl: { lasts: "1s..9s" },
    popularity: { kind: "zipf", exponent: 1 },
  };
  const faults = [crash("n1", 2, 3)];
  const listed = planWith("naive", { workload: { ...workload, operations: 15 }, faults });
  const long = planWith("naive", { workload, faults });
  const lazy: Plan = { ...long, traffic: { ...(long.traffic as Traffic), operations: 15 } };
  expect(withTrafficListed(lazy, cacheSystem.workload).operations).toEqual(listed.operations);
  async function resultsOf(plan: Plan): Promise<unknown[]> {
    const { digest, record } = await runChecked(plan);
    const measure = await measuring(plan);
    return [digest, record.history, await measure("lost-writes"), await measure("idle-messages")];
  }
  expect(await resultsOf(lazy)).toEqual(await resultsOf(listed));
});

/** A plan with traffic, cut down to a few operations for each client, and the same plan as a list. */
function lazyAndListed(fields: object, operations: number): [Plan, Plan] {
  const workload = { clients: 3, keys: 2, rate: [{ rate: 30 }, { at: "9s", rate: "50k/s" }] };
  const long = planWith("naive", { ...fields, workload });
  return [
    { ...long, traffic: { ...(long.traffic as Traffic), operations } },
    planWith("naive", { ...fields, workload: { ...workload, operations } }),
  ];
}

test("lazily generated traffic causes the same origin queries as a list of operations", async () => {
  const origin = { concurrency: 1, serviceTime: "20ms" };
  const [lazy, listed] = lazyAndListed({ origin, application: { warm: true, ttl: "300ms" } }, 10);
  const [drawn, expected] = [await runChecked(lazy), await runChecked(listed)];
  expect(drawn.record.origin).toBeDefined();
  expect(drawn.record.origin).toEqual({ ...expected.record.origin, isCurrent: expect.any(Function) });
  expect(drawn.record.history).toEqual(expected.record.history);
  expect(drawn.statistics.operations).toEqual(expected.statistics.operations);
  expect([drawn.digest, drawn.violations]).toEqual([expected.digest, expected.violations]);
});

test("shrinking turns lazily generated traffic into a shorter list, and reports its original size", async () => {
  const [lazy, listed] = lazyAndListed({ network: { latency: { kind: "constant", delay: "100ms" } } }, 8);
  const result = await shrink(
    { ...lazy, invariants: ["linearizable"] },
    { registry: { systems: [cacheSystem], invariants }, candidatesMax: 12 },
  );
  if (result.kind !== "shrunk") throw new Error(`the plan was not shrunk: ${result.kind}`);
  expect(result.plan.traffic).toBeUndefined();
  expect(result.plan.operations.length).toBeLessThan(listed.operations.length);
  expect(planSize(result.original).operations).toBe(listed.operations.length);
});

test("a long scenario is checked on all keys, and on a sample only if it is marked as a measurement", () => {
  const fields = { workload: { clients: 20, operations: 1000, keys: 1001 }, expect: ["availability >= 99%"] };
  const [bounded, measured] = [scenarioWith(fields), scenarioWith({ ...fields, measure: true })];
  expect([sampledChecksOf(bounded), shortenedForRerun(bounded)]).toEqual([[], null]);
  expect(sampledChecksOf(measured)).toHaveLength(2);
  expect(shortenedForRerun(measured)?.workload.operations).toBe(50);
});

test("enabling all runtime checks stops a long, high-rate run from checking only a sample of keys", () => {
  const fields = { cluster: { machines: 3 }, workload: { rate: "10k/s", keys: 1001 } };
  expect(planWith("abd", fields)).toMatchObject({ monitors: "basic", keySample: { of: 1001 } });
  const { monitors, keySample } = planWith("abd", { ...fields, monitors: "all" });
  expect([monitors, keySample]).toEqual([undefined, undefined]);
});

test("when a plan checks only a sample of keys, wrong reads are reported only for the sampled keys", async () => {
  const plan = planWith("abd", { workload: { rate: 2 } });
  const { record, violations } = await runChecked({ ...plan, keySample: { keys: ["k2"], of: 3 } });
  expect(violations).toEqual([]);
  const history = record.history.map((each) =>
    each.kind === "get" ? { ...each, value: "never written" } : each,
  );
  expect(invariantByName("no-thin-air")?.check({ ...record, history })).toMatchObject([{ key: "k2" }]);
});

test("the audit log check finds an operation that is logged as ended twice, even 5,000 operations apart", () => {
  const ledger = createAuditLedger();
  const note = (number: number, edge: "start" | "end"): void =>
    ledger.note({ atUs: 0, machine: "n1", incarnation: 1, type: edge, operation: `n1.${number}`, edge });
  for (let number = 1; number <= 5000; number++) {
    note(number, "start");
    if (number !== 12) note(number, "end");
  }
  note(17, "end");
  expect(ledger.incarnations()[0]?.odd).toMatchObject([
    { operation: "n1.12", starts: 1, ends: 0 },
    { operation: "n1.17", starts: 1, ends: 2 },
  ]);
});

test("the progress bar moves within long runs, and is hidden for short ones", () => {
  const progress = { seedsDone: 1, seedsPartlyDone: 0.5, seedsTotal: 2 };
  expect(progressBar({ ...progress, elapsedMs: 60_000 })).toBe("[###############-----] 75% ");
  expect(progressBar({ ...progress, elapsedMs: 100 })).toBe("");
});
