import { expect, test } from "vitest";
import { cacheSystem as system } from "../../../sim/cache/cache.ts";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import { throughput } from "../../../sim/engine/check/measures/cost.ts";
import { planSchema } from "../../../sim/engine/contract/plan.ts";
import { drawPlan } from "../../../sim/engine/plan/draw/draw-plan.ts";
import { scenarioSchema } from "../../../sim/engine/plan/scenario/scenario.ts";
import type { Outcome } from "../../../sim/engine/run/outcome.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { measureByName } from "../../../sim/engine/check/measures/index.ts";

async function simulate(fields: object, workload: object = {}): Promise<Outcome> {
  const scenario = scenarioSchema.parse({
    name: "s",
    story: "Work takes time.",
    swarm: false,
    detours: { share: 0 },
    network: { latency: { kind: "constant", delay: "1ms" } },
    workload: { clients: 1, operations: 10, think: "0ms", begins: "1s", mix: { get: 1 }, ...workload },
    phases: { safety: "3s", settle: "2s" },
    ...fields,
  });
  const plan = drawPlan(scenario, {
    seed: 1,
    policy: "abd",
    system,
    invariants: invariants.map(({ name }) => name),
  });
  const outcome = await run(planSchema.parse(plan), { system, invariants });
  expect(outcome.violations).toEqual([]);
  return outcome;
}

const latenciesUs = ({ record }: Outcome): number[] =>
  record.history.map(({ callUs, returnUs }) => returnUs - callUs);
const usedUs = ({ statistics }: Outcome): number =>
  Object.values(statistics.cpuUs ?? {}).reduce((a, b) => a + b);
const alone = { cluster: { machines: 1 }, cpu: { operation: "100us" } };

test.each([1, 8])("a machine with %i busy clients follows Little's law", async (clients) => {
  const outcome = await simulate(alone, { clients });
  expect(throughput(outcome)).toEqual({ kind: "ratio", part: 10 * clients, whole: clients / 1000 });
  expect(Math.max(...latenciesUs(outcome))).toBe(100 * clients);
});

test("a read's latency includes the CPU time for the operation, its request and its reply", async () => {
  expect(latenciesUs(await simulate({ cpu: { operation: "100us", message: "7us" } }))[0]).toBe(2114);
});

test("the CPU cost of sending messages delays the sender's next event", async () => {
  // Two requests keep the sender busy for 10 ms, and the first reply, which came after 7 ms, for 5 ms more.
  expect(Math.min(...latenciesUs(await simulate({ cpu: { message: "5ms" } })))).toBe(15_000);
});

test.each(["messages", "connections"])(
  "every operation, message and sync is charged once, over %s",
  async (transport) => {
    const cpu = { operation: "100us", message: "7us", sync: "31us" };
    const outcome = await simulate(
      { cpu, cluster: { transport, durability: "journal" } },
      { mix: { set: 1 } },
    );
    const { operations, network, disk } = outcome.statistics;
    expect(disk.syncs).toBeGreaterThan(10);
    expect(usedUs(outcome)).toBe(
      100 * operations.total + 7 * (network.sent + network.delivered) + 31 * disk.syncs,
    );
  },
);

test("the CPU cost per byte of a message is charged to both its sender and its receiver", async () => {
  const outcome = await simulate({ cpu: { kilobyte: "1ms" } });
  expect(usedUs(outcome)).toBe(2 * outcome.statistics.network.bytes);
});

test("a 500 ms machine pause adds 500 ms to the running operation, and shows in the failover-gap measure", async () => {
  const faults = [{ kind: "pause", count: 1, lasts: "500ms", between: "1010ms..1510ms" }];
  const outcome = await simulate({ ...alone, cpu: { operation: "4ms" }, faults }, { mix: { set: 1 } });
  expect(latenciesUs(outcome).slice(0, 4)).toEqual([4000, 4000, 504_000, 4000]);
  expect(measureByName("failover-gap")?.figure(outcome)).toEqual({ kind: "value", value: 502 });
});

test("throughput leaves out the operations of the warm-up period", async () => {
  const outcome = await simulate(alone, { warmUp: "400ms" });
  expect(outcome.record.history[0]?.callUs).toBe(600_000);
  expect(throughput(outcome)).toEqual({ kind: "ratio", part: 9, whole: 0.0009 });
});
