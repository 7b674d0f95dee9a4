import { expect, test } from "vitest";
import { cacheSystem as system } from "../../../sim/cache/cache.ts";
import { knownInvariants } from "../../../sim/cache/invariants/index.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { checkPlan } from "../../../sim/engine/plan/load/load-plan-check.ts";
import { FIRST_COUNT } from "../../../sim/engine/plan/vary/varied-seed.ts";
import { preparePlan } from "../../../sim/engine/registry/prepare-plan.ts";
import { namesOf } from "../../../sim/engine/registry/registry.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { isTerm, type TermFault } from "../../../sim/engine/world/faults/term.ts";
import { loadedScenario } from "../../support/scenario-files.ts";

const invariants = knownInvariants.filter(({ name }) => name === "linearizable");
const known = namesOf({ systems: [system], invariants });
const scenario = loadedScenario("protocol-terms");
const choice = { seed: 1, system, policy: "multi-paxos", invariants: ["linearizable"] };

/** Three terms, each of which cuts off the leader and ends after three messages. */
function threeTerms(policy: string, fields: Partial<TermFault> = {}): Plan {
  const plan = preparePlan(scenario, { ...choice, policy });
  const ids = ["t1", "t2", "t3"];
  return {
    ...plan,
    faults: ids.map((id) => ({
      kind: "term",
      id,
      startMs: 0,
      endMs: plan.phases.healMs,
      key: "k1",
      order: ["n1", "n2", "n3"],
      cut: "leader",
      waitMs: 10_000,
      messages: 3,
      lingerMs: 300,
      ...fields,
    })),
    operations: ids.flatMap((term) =>
      (["electing", "elected"] as const).map((stage) => ({
        id: `${term}-${stage}`,
        client: "c1",
        atMs: 0,
        f: "get",
        key: "k1",
        during: { term, stage, at: stage === "electing" ? "peer" : "leader" },
      })),
    ),
  };
}

const runPlan = (plan: Plan) => run(plan, { system, invariants });
const storiesOf = ({ faults }: Plan) => faults.filter(isTerm).map(({ story }) => story);

test.each([100, 600])(
  "each leader is cut off 3 messages after its election, with retryMs %i",
  async (retryMs) => {
    const plan = { ...threeTerms("multi-paxos"), timing: { retryMs }, deadlineMs: 10 * retryMs };
    const { record, digest } = await runPlan(plan);
    const [first, second, third] = record.history
      .filter(({ id }) => id.endsWith("-elected"))
      .map(({ machine }) => machine);
    expect([first, third]).not.toContain(second);
    expect(storiesOf(record.plan).slice(1)).toEqual([
      `3 messages after ${first} became leader, ${first} was cut off; ${second} became leader`,
      `3 messages after ${second} became leader, ${second} was cut off; ${third} became leader`,
    ]);
    expect(record.plan.phases.healMs).toBeLessThan(plan.phases.healMs);
    expect((await runPlan(plan)).digest).toBe(digest);
  },
);

test("without a leader, messages are counted from the start of an operation", async () => {
  const { record } = await runPlan(threeTerms("abd"));
  expect(storiesOf(record.plan)[1]).toBe(
    "3 messages after operations began at n1, n1 was cut off; operations began at n2",
  );
});

test.each([
  ["journal", 9],
  ["memory", 3],
] as const)("with durability %s, the fault budget allows %i of 9 crashes", async (durability, count) => {
  const plan = threeTerms("abd", { crashes: ["n1", "n2", "n3"], waitMs: 1000 });
  const { statistics } = await runPlan({ ...plan, cluster: { ...plan.cluster, durability } });
  expect(statistics.crashCount).toBe(count);
});

test("terms for which no time is left are reported as missed", async () => {
  const { record } = await runPlan(threeTerms("multi-paxos", { endMs: 1 }));
  expect(record.missedFaults).toMatchObject([{ id: "t2" }, { id: "t3" }]);
});

test("a plan with a repeated term id is rejected", () => {
  expect(checkPlan(threeTerms("abd", { id: "t1" }), known)).toMatchObject([
    { path: ["faults", 1, "id"] },
    { path: ["faults", 2, "id"] },
  ]);
});

test("the variations of the guided strategy are valid plans", () => {
  for (let variation = 1; variation <= 30; variation++) {
    const plan = preparePlan(
      { ...scenario, strategy: "guided" },
      { ...choice, seed: variation * FIRST_COUNT + 1 },
    );
    expect(checkPlan(plan, known)).toEqual([]);
  }
});
