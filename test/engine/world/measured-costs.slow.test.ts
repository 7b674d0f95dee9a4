import { expect, test } from "vitest";
import { cacheSystem as system } from "../../../sim/cache/cache.ts";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import { planSchema, withFixedPhases } from "../../../sim/engine/contract/plan.ts";
import { drawPlan } from "../../../sim/engine/plan/draw/draw-plan.ts";
import { scenarioSchema } from "../../../sim/engine/plan/scenario/scenario.ts";
import type { Outcome } from "../../../sim/engine/run/outcome.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { SharedCores } from "../../../sim/engine/world/machines/shared-cores.ts";
import { calibrationWith } from "../../support/calibration.ts";
import { sampled } from "../../support/depth.ts";

interface Given {
  readonly costs?: Parameters<typeof calibrationWith>[0];
  readonly fields?: object;
  readonly workload?: object;
  readonly cores?: number | undefined;
  readonly policy?: string;
}

async function simulate({ costs, fields, workload, cores, policy = "abd" }: Given): Promise<Outcome> {
  const scenario = scenarioSchema.parse({
    name: "s",
    story: "Work takes the time that was measured.",
    swarm: false,
    detours: { share: 0 },
    network: { latency: { kind: "constant", delay: "1ms" } },
    workload: { clients: 1, operations: 10, think: "0ms", begins: "1s", mix: { get: 1 }, ...workload },
    phases: { safety: "3s", settle: "2s" },
    cpu: { calibration: "costs.json", cores },
    ...fields,
  });
  const content = calibrationWith(costs, [policy]);
  const cpu = scenario.cpu && { ...scenario.cpu, calibration: { file: "costs.json", content } };
  const names = invariants.map(({ name }) => name);
  const plan = drawPlan({ ...scenario, cpu }, { seed: 1, policy, system, invariants: names });
  const outcome = await run(planSchema.parse(withFixedPhases(plan)), { system, invariants });
  expect(outcome.violations).toEqual([]);
  return outcome;
}

const latenciesUs = ({ record }: Outcome): number[] =>
  record.history.map(({ callUs, returnUs }) => returnUs - callUs);
const usedUs = ({ statistics }: Outcome): number =>
  Object.values(statistics.cpuUs ?? {}).reduce((a, b) => a + b);
const endUs = ({ record }: Outcome): number =>
  Math.max(...record.history.filter(({ callUs }) => callUs < 3_000_000).map(({ returnUs }) => returnUs)) -
  1_000_000;

test("a read's latency adds up its handler costs and one socket write and read per direction", async () => {
  const messages = { read: { eachUs: 20, recordUs: 0 }, "read-reply": { eachUs: 3, recordUs: 0 } };
  const costs = { getUs: 400, setUs: 9000, messages, readUs: 50, writeUs: 100 };
  expect(latenciesUs(await simulate({ costs }))[0]).toBe(400 + 2 * (100 + 1000 + 50) + 20 + 3);
});

test("a get costs an extra 30 µs of wake-up time on an idle machine, but not on a busy one", async () => {
  const alone = { fields: { cluster: { machines: 1 } }, costs: { getUs: 100, wakeUs: 30 } };
  expect(latenciesUs(await simulate(alone)).slice(0, 2)).toEqual([130, 100]);
});

test("CPU costs of a fraction of a microsecond add up", async () => {
  const outcome = await simulate({
    fields: { cluster: { machines: 1 } },
    costs: { getUs: 0.25 },
    workload: { operations: 40 },
  });
  expect(endUs(outcome)).toBe(10);
});

test("the CPU cost per replicated record is charged for every record, even when records are batched", async () => {
  const costs = { setUs: 50, messages: { "policy append": { eachUs: 0, recordUs: 1000 } } };
  const workload = { clients: 12, operations: 2, keys: 24, mix: { set: 1 } };
  const given = { policy: "multi-paxos", workload };
  const [charged, free] = [
    await simulate({ ...given, costs }),
    await simulate({ ...given, costs: { setUs: 50 } }),
  ];
  // Each write goes to two followers.
  expect(usedUs(charged) - usedUs(free)).toBe(24 * 2 * 1000);
});

test.each(sampled(["messages", "connections"], 2))(
  "a busy machine puts several messages into one write, over %s",
  async (transport) => {
    async function writesPerMessage(clients: number): Promise<number> {
      const given = {
        fields: { cluster: { transport } },
        workload: { clients, operations: 600 / clients, keys: 3 },
      };
      const outcome = await simulate({ ...given, costs: { writeUs: 100 } });
      return usedUs(outcome) / 100 / outcome.statistics.network.sent;
    }
    expect(await writesPerMessage(1)).toBeGreaterThan(0.95);
    // Pings and the final reads still go one by one.
    expect(await writesPerMessage(60)).toBeLessThan(0.4);
  },
);

test("writes that queue up on a busy machine share one sync, even on a fast disk", async () => {
  const fields = {
    cluster: { machines: 1, durability: "journal" },
    disk: { sync: { kind: "constant", delay: "10us" } },
  };
  async function syncsOf(clients: number): Promise<number> {
    const workload = { clients, operations: 1, keys: 100, mix: { set: 1 } };
    return (await simulate({ fields, workload, costs: { setUs: 1000 } })).statistics.disk.syncs;
  }
  // The first write begins a sync, and the other nine share the next.
  expect((await syncsOf(10)) - (await syncsOf(1))).toBe(1);
});

test("simulated machines and clients that share CPU cores take longer as the cores get fewer", async () => {
  const given = { policy: "quorum(read=1,write=3)", workload: { clients: 3, operations: 20 } };
  const timeUs = async (cores: number | undefined, clientUs = 0) =>
    endUs(await simulate({ ...given, cores, costs: { getUs: 1000, clientUs } }));
  expect(await timeUs(undefined, 500)).toBe(20_000);
  expect(await timeUs(3)).toBe(20_000);
  // The last operation has no other beside it.
  expect(await timeUs(2)).toBe(31_000);
  expect(await timeUs(1)).toBe(60_000);
  expect(await timeUs(1, 500)).toBe(90_000);
});

test("SharedCores starts a task at once on a free core, even if the other core has later work queued", () => {
  const cores = new SharedCores(2);
  expect([cores.run(0, 10), cores.run(10, 10), cores.run(0, 5), cores.run(0, 5)]).toEqual([10, 20, 5, 10]);
});

test.each(sampled(["abd", "paxos", "multi-paxos", "chain"], 4))(
  "%s keeps its guarantees when machines crash with unsent messages",
  async (policy) => {
    const outcome = await simulate({
      policy,
      cores: 2,
      costs: { getUs: 900, setUs: 1500, writeUs: 700, wakeUs: 50, appendUs: 40, syncUs: 200 },
      workload: { clients: 9, operations: 60, keys: 6, mix: { get: 1, set: 1 } },
      fields: {
        cluster: { durability: "journal" },
        faults: [
          { kind: "crash", count: 1, lasts: "100ms", between: "1050ms..1300ms" },
          { kind: "pause", count: 1, lasts: "100ms", between: "1300ms..1500ms" },
        ],
        phases: { safety: "8s", settle: "4s" },
      },
    });
    expect(outcome.record.history.some(({ error }) => error === "crashed")).toBe(true);
  },
);
