import { expect, test } from "vitest";
import { systems } from "../../../sim/cache/index.ts";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { scenarioSchema } from "../../../sim/engine/plan/scenario/scenario.ts";
import { optionsFor, planOf } from "../../../sim/engine/registry/registry.ts";
import { run } from "../../../sim/engine/run/run.ts";
import type { Attempts } from "../../../sim/engine/shrink/attempts.ts";
import { untangleFaults } from "../../../sim/engine/shrink/untangle-faults.ts";
import type { Fault } from "../../../sim/engine/world/faults/index.ts";
import { defined } from "../../support/defined.ts";

const registry = { systems, invariants };
const scenario = scenarioSchema.parse({
  name: "writes",
  story: "One client writes.",
  cluster: { machines: 3, durability: "journal" },
  workload: { clients: 1, operations: 3, mix: { set: 1 } },
  faults: [{ kind: "aimed", count: 1 }],
  swarm: false,
  phases: { safety: "2s", settle: "1s", audit: "2s" },
});
const AIMED = { kind: "aimed", startMs: 0, endMs: 2000, number: 1, lastsMs: 0 } as const;

const planWith = (...faults: Fault[]): Plan => ({
  ...planOf(registry, { scenario, policy: "abd" }, 1),
  faults,
});
const recordOf = async (plan: Plan) => (await run(plan, optionsFor(registry, plan))).record;

/** The result if every candidate still fails. */
async function untangled(plan: Plan): Promise<Plan> {
  const attempts = {
    plan,
    async attempt(candidate: Plan) {
      attempts.plan = candidate;
      return true;
    },
  };
  await untangleFaults(attempts as Attempts, registry);
  return attempts.plan;
}

test.each([
  ["isolate", "partition"],
  ["power-cut", "crash"],
  ["pause", "pause"],
] as const)(
  "shrinking replaces the fault %s, triggered by a response, with a %s of that node at a fixed time",
  async (effect, kind) => {
    const plan = planWith({ ...AIMED, effect, target: "node sends a result to its client", lastsMs: 50 });
    const { machine, returnUs } = defined((await recordOf(plan)).history[0]);
    expect((await untangled(plan)).faults).toMatchObject([
      {
        kind,
        startMs: expect.closeTo(returnUs / 1000),
        endMs: expect.closeTo(returnUs / 1000 + 50),
        ...(kind === "partition" ? { left: [machine] } : { machine }),
      },
    ]);
  },
);

test("shrinking merges consecutive message losses into one fault that loses the same messages", async () => {
  const loss = { ...AIMED, effect: "lose", target: "node sends store" } as const;
  const plan = planWith(...[1, 2, 3, 4].map((number) => ({ ...loss, number })));
  const hitsOf = async (each: Plan) => defined((await recordOf(each)).hits).map(({ atUs }) => atUs);
  const joined = await untangled(plan);
  expect(joined.faults).toMatchObject([{ persists: true }]);
  expect(await hitsOf(joined)).toEqual(await hitsOf(plan));
});

test("shrinking merges overlapping faults, but not across a gap or across machines", async () => {
  const pause = (machine: string, startMs: number, endMs: number): Fault => ({
    kind: "pause",
    machine,
    startMs,
    endMs,
  });
  const separate = [pause("n1", 51, 60), pause("n2", 20, 55)];
  const plan = planWith(pause("n1", 25, 50), pause("n1", 10, 30), pause("n1", 15, 20), ...separate);
  expect((await untangled(plan)).faults).toEqual([pause("n1", 10, 50), ...separate]);
});
