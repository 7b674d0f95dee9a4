/** The load of `real-cluster.ts`, in the simulator. */
import assert from "node:assert/strict";
import type { PlanOperation } from "../../../sim/engine/contract/plan.ts";
import { scenarioSchema } from "../../../sim/engine/plan/scenario/scenario.ts";
import { run } from "../../../sim/engine/run/run.ts";
import type { CpuCosts } from "../../../sim/engine/world/machines/cpu-costs.ts";
import { cache, planOf } from "../end-to-end.ts";
import { KEYS, type Load, type Result, VALUE_BYTES } from "./real-cluster.ts";

export interface Costs {
  readonly cpu: CpuCosts;
  /** Between two nodes. */
  readonly oneWayUs: number;
  /** The round trip between a client and its node. */
  readonly clientUs: number;
}

const OPERATIONS = 1440;
const FILL_MS = 2000;
const MEASURE_MS = 12_000;

/** Writes the keys first. A second run does only that, so that its CPU time can be subtracted. */
export async function predict(
  policy: string,
  load: Load,
  { cpu, oneWayUs, clientUs }: Costs,
): Promise<Result> {
  const clients = 3 * load.clients;
  function draw(command: string, atMs: number) {
    const scenario = scenarioSchema.parse({
      name: "reality",
      story: "Clients call as fast as they can.",
      detours: { share: 0 },
      network: { latency: { kind: "constant", delay: `${oneWayUs}us` } },
      workload: {
        clients,
        operations: OPERATIONS / clients,
        keys: KEYS,
        valueLength: VALUE_BYTES,
        mix: { [command]: 1 },
        think: `${clientUs}us`,
        begins: `${atMs}ms`,
      },
      phases: { safety: "20s" },
    });
    const plan = planOf(scenario, atMs, policy);
    const operations = plan.operations
      .filter((each) => each.atMs === atMs)
      .map((each) => ({ ...each, id: `${each.id}-${atMs}` }));
    return { ...plan, cpu, operations, invariants: [] };
  }
  const filling = draw("set", FILL_MS);
  const simulate = (more: readonly PlanOperation[]) =>
    run({ ...filling, operations: [...filling.operations, ...more] }, { system: cache, invariants: [] });
  const filled = await simulate([]);
  const { record, statistics } = await simulate(draw(load.command, MEASURE_MS).operations);
  const measured = record.history.filter(
    ({ callUs, result }) => callUs >= 1000 * MEASURE_MS && result === "ok",
  );
  assert.equal(measured.length, OPERATIONS, `${policy} must answer all simulated operations in time`);
  return {
    rate:
      (1_000_000 * OPERATIONS) / (Math.max(...measured.map(({ returnUs }) => returnUs)) - 1000 * MEASURE_MS),
    latencyUs:
      clientUs + measured.reduce((sum, { callUs, returnUs }) => sum + returnUs - callUs, 0) / OPERATIONS,
    cpuUs: Object.entries(statistics.cpuUs ?? {}).map(
      ([node, us]) => (us - (filled.statistics.cpuUs?.[node] ?? 0)) / OPERATIONS,
    ),
  };
}
