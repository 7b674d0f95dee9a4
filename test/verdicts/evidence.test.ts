import { describe, expect, test } from "vitest";
import { cacheSystem, createCacheSystem } from "../../sim/cache/cache.ts";
import { countHits } from "../../sim/cache/invariants/count-hits.ts";
import { invariants } from "../../sim/cache/invariants/index.ts";
import { campaignWarnings } from "../../sim/campaign/report/campaign/warnings.ts";
import { untestedFindings } from "../../sim/campaign/search/findings.ts";
import { emptyTally, mergeTallies } from "../../sim/campaign/search/tally.ts";
import { checkScenario } from "../../sim/campaign/testing/check-scenario.ts";
import { drawPlan, run as runPlan, simulate } from "../../sim/cli/entries/index.ts";
import { registry } from "../../sim/cli/library/registry.ts";
import type { RunRecord } from "../../sim/engine/contract/invariant.ts";
import { type RunEvidence, withRequested } from "../../sim/engine/contract/run-evidence.ts";
import type { ScenarioInput } from "../../sim/engine/plan/scenario/scenario.ts";
import { collectEvidence } from "../../sim/engine/run/collect-evidence.ts";
import { type Policy, policyNamed } from "../../src/index.ts";
import { history, record } from "../engine/check/history-builder.ts";
import { defined } from "../support/defined.ts";

describe("a run's counts of checked operations", () => {
  const run = record(
    history(
      "c2 get - 0..1",
      "c1 set a 2..3",
      "c1 get a 4..5",
      "c1 delete 6..7",
      "c2 get - 8..9",
      "c2 get - 10..11!",
      "c1 set b 12..13 ttl=5",
      "c3 get - 30..31",
    ),
    { settleMs: 20 },
  );
  const overBudget = { ...run, plan: { ...run.plan, overBudget: { forgettingFromMs: 10 } } };

  function countsIn(judged: RunRecord, required: string[] = []) {
    const { guarantees } = collectEvidence(
      judged,
      { system: cacheSystem, invariants, required },
      policyNamed("abd"),
    );
    return Object.fromEntries(guarantees.map(({ name, checked, waived }) => [name, [checked, waived]]));
  }

  test("list, for each guarantee, only the operations that could have violated it", () => {
    expect(countsIn(run)).toMatchObject({
      linearizable: [3, 0],
      "no-thin-air": [1, 0],
      "no-resurrection": [2, 0],
      "no-expired-hit": [1, 0],
      "read-your-writes": [1, 0],
      "monotonic-reads": [0, 0],
      "acknowledged-writes-survive": [1, 0],
      "operations-end": [8, 0],
      increments: [0, 0],
    });
  });

  test("mark operations after too much data loss as not checked, unless the invariant is explicitly enforced", () => {
    expect(countsIn(overBudget)).toMatchObject({
      linearizable: [2, 1],
      regular: [2, 1],
      "acknowledged-writes-survive": [0, 1],
      "no-expired-hit": [1, 0],
    });
    expect(countsIn(overBudget, ["linearizable"])).toMatchObject({ linearizable: [3, 0] });
  });

  test.each([
    [1, ["c1 set a 0..1"]],
    [1, ["c1 delete 0..1", "c1 set a 2..3"]],
    [1, ["c1 set a 0..1", "c1 compareAndSet b 2..3 found=a"]],
    [1, ["c1 getOrLoad a 0..3", "c3 getOrLoad b 1..3 found=a"]],
    [0, ["c1 getOrLoad a 0..3", "c3 getOrLoad b 4..5 found=a"]],
    [0, ["c1 set a 0..1?"]],
    [0, ["c1 set a 0..1 ttl=5"]],
    [0, ["c1 set a 0..1", "c1 delete 2..3?"]],
    [0, ["c1 set a 0..1 key=other"]],
  ])("count %i cache misses as unexplained when a miss follows the operations %j", (count, lines) => {
    expect(countHits(record(history(...lines, "c2 get - 10..11"))).unexplainedMisses).toBe(count);
  });

  test("treat ten failed reads as suspicious cache misses, unless some other read succeeded", () => {
    const unexplained = (length: number, ...others: string[]): number => {
      const reads = history(...Array.from({ length }, (_, index) => `r${index} get - 10..11`));
      const failed = reads.map((read) => ({ ...read, result: "fail" as const }));
      return countHits(record([...history("c1 set a 0..1", ...others), ...failed])).unexplainedMisses;
    };
    expect([unexplained(9), unexplained(10), unexplained(10, "c2 get - 2..3 key=other")]).toEqual([0, 10, 0]);
  });

  test("excuse a few cache misses after a crash, but treat ten as unexplained", () => {
    const faults = [{ kind: "crash", machine: "n1", startMs: 2, endMs: 3 }] as RunRecord["plan"]["faults"];
    const unexplained = (length: number): number => {
      const misses = Array.from({ length }, (_, index) => `c${index} get - 10..11`);
      return countHits(record(history("c1 set a 0..1", ...misses), { faults })).unexplainedMisses;
    };
    expect([unexplained(9), unexplained(10)]).toEqual([0, 10]);
  });
});

describe("the verdict of a campaign", () => {
  const counts = (checked: number, waived: number, isRequested?: true): RunEvidence => ({
    hits: 1,
    unexplainedMisses: 0,
    guarantees: [{ name: "linearizable", checked, waived, isRequested }],
  });
  const misses = { ...counts(1, 0), hits: 0, unexplainedMisses: 1 };
  const faults = (happened: number, isShipped = false): RunEvidence =>
    defined(withRequested({ ...counts(1, 0), faults: { planned: 2, happened } }, { isShipped }));
  const rowOf = (policy: string, ...runs: RunEvidence[]) => ({
    scenario: "any",
    policy,
    replication: 3,
    isComplete: true,
    tally: runs
      .map((evidence) => ({ ...emptyTally, seedCount: 1, evidence }))
      .reduce(mergeTallies, emptyTally),
  });

  test.each([
    ["no fault happens", [rowOf("a", faults(0), counts(1, 0)), rowOf("b", faults(1))], ["a no-fault"]],
    ["a fault happens in another seed", [rowOf("a", faults(0), faults(1))], []],
    ["a fault happens in another scenario", [rowOf("a", faults(0)), rowOf("a", faults(1))], []],
    ["no fault of a shipped scenario happens", [rowOf("a", faults(0, true))], []],
    ["no run hits", [rowOf("a", misses, misses)], ["a no-hit"]],
    ["another seed hits", [rowOf("a", misses, counts(1, 0))], []],
    ["another scenario hits", [rowOf("a", misses), rowOf("a", counts(1, 0))], []],
    ["only another policy hits", [rowOf("a", misses), rowOf("b", counts(1, 0))], ["a no-hit"]],
    [
      "a requested check is always waived",
      [rowOf("a", counts(0, 1, true), counts(0, 0, true))],
      ["a always-waived"],
    ],
    ["a requested check is sometimes waived", [rowOf("a", counts(0, 9, true), counts(1, 0, true))], []],
    ["a requested check has nothing to check", [rowOf("a", counts(0, 0, true))], []],
    ["a check that nobody requested is always waived", [rowOf("a", counts(0, 1))], []],
  ])("reports exactly what went untested (such as no fault or no cache hit) if %s", (_, rows, expected) => {
    expect(untestedFindings(rows).map(({ policy, name }) => `${policy} ${name}`)).toEqual(expected);
  });

  test("warns of a kind of fault whose trigger fired in no run of the user's scenario", () => {
    const runOf = (triggered: Record<string, number>, isShipped = false) =>
      defined(
        withRequested({ ...counts(1, 0), faults: { planned: 4, happened: 2, triggered } }, { isShipped }),
      );
    const rows = [
      rowOf("a", runOf({ crash: 0, pause: 0 }), runOf({ pause: 1 }), faults(1)),
      rowOf("b", runOf({ crash: 0 }, true)),
    ];
    expect(campaignWarnings(rows)).toEqual([
      expect.stringContaining("The fault crash was never triggered under a in any."),
    ]);
  });

  test("warns of each scenario whose faults never happened", () => {
    const rows = [
      { ...rowOf("a", faults(0)), scenario: "idle" },
      rowOf("a", faults(1)),
      rowOf("b", faults(0, true)),
    ];
    expect(campaignWarnings(rows)).toEqual([
      "No planned fault happened under a in: idle",
      "No planned fault happened under b in: any",
    ]);
  });
});

describe("a fault triggered by a message that only abd sends", () => {
  const scenario: ScenarioInput = {
    name: "trigger",
    story: "A replica pauses after it has stored a value.",
    cluster: { machines: 3 },
    workload: { clients: 2, operations: 10, keys: 1 },
    phases: { safety: "2s", settle: "3s", audit: "3s" },
    faults: [
      { kind: "pause", count: 3, lasts: "5ms", when: { sends: "store-reply", number: 1, within: "1s" } },
    ],
  };

  test('makes simTest fail under paxos with "No planned fault happened", and pass under abd', async () => {
    const check = (policy: string) =>
      checkScenario(registry, "unused", scenario, { policy, seeds: 1, failingPlans: "never" });
    expect(await check("paxos")).toContain("No planned fault happened");
    expect(await check("abd")).toBeNull();
  });

  test("is counted as never triggered under paxos, although an untriggered fault of the same kind happened", async () => {
    const mixed = {
      ...scenario,
      swarm: false,
      faults: [...scenario.faults!, { kind: "pause", lasts: "5ms" }],
    };
    const faultsUnder = async (policy: string) =>
      (await runPlan(drawPlan(mixed, { policy }))).evidence!.faults!;
    expect(await faultsUnder("paxos")).toMatchObject({ happened: 1, triggered: { pause: 0 } });
    expect((await faultsUnder("abd")).triggered!["pause"]).toBeGreaterThan(0);
  });

  test('makes a script under paxos fail with "No planned fault happened"', async () => {
    await expect(
      simulate({ scenario, policy: "paxos", seeds: 1 }, (sim) => sim.node("n1").set("k", "a")),
    ).rejects.toThrow("No planned fault happened");
  });
});

test.each([
  { kind: "crash-point", point: "before-confirm", hits: 1, lasts: "2s", between: "0s..2s" },
  { kind: "kill-process", process: "repair" },
  { kind: "kill-process" },
])("the fault %o counts as having happened only under a policy that it can affect", async (fault) => {
  const scenario = {
    name: "one",
    story: "One fault.",
    workload: { clients: 2, operations: 10 },
    phases: { safety: "2s" },
    swarm: false,
    faults: [fault],
  };
  for (const [policy, happened] of [
    ["naive", 0],
    ["abd", 1],
  ] as const) {
    const { evidence } = await runPlan(drawPlan(scenario, { policy }));
    expect(evidence?.faults).toEqual({ planned: 1, happened, triggered: { [fault.kind]: happened } });
  }
});

test("of two faults at the same crash point, only the one that crashed a machine counts", async () => {
  const plan = drawPlan(
    { name: "two", story: "Two crash points.", phases: { safety: "2s" } },
    { policy: "abd" },
  );
  const fault = { kind: "crash-point" as const, point: "before-confirm", startMs: 0, endMs: 2000 };
  const faults = [
    { ...fault, machine: "n1", hits: 1 },
    { ...fault, machine: "n2", hits: 500 },
  ];
  const { record, evidence } = await runPlan({ ...plan, faults });
  expect(record.missedFaults).toMatchObject([{ machine: "n2" }]);
  expect(evidence?.faults?.happened).toBe(1);
});

describe("the convergence check, under a policy with its own storage,", () => {
  /** @param shared true if all nodes use one map, which is perfect replication */
  function ownStorage(shared: boolean, show?: (value: string, node: string) => unknown): Policy {
    const common = new Map<string, string>();
    return {
      name: "own",
      summary: "stores values in a map",
      promises: ["replicas-converge"],
      faultBudget: { summary: "none", ownersLost: () => 0 },
      background: [],
      durability: ["memory"],
      honoursDeadlines: true,
      hasFixedOwners: true,
      create({ self }) {
        const data = shared ? common : new Map<string, string>();
        return {
          set: async ({ key }, value) => void data.set(key, value),
          delete: async ({ key }) => void data.delete(key),
          get: async ({ key }) =>
            data.has(key) ? { value: defined(data.get(key)), source: "local", version: null } : null,
          answer: () => null,
          ...(show && { copyOf: (key) => (data.has(key) ? show(defined(data.get(key)), self) : null) }),
        };
      },
    };
  }
  const write = (policy: Policy) =>
    simulate({ policy, seed: 1, invariants: ["replicas-converge"], report: false }, (sim) =>
      sim.node("n1").set("k", "a"),
    );

  test.each([
    ["the value", (value: string) => value],
    ["a record with local fields", (value: string, node: string) => ({ value, node })],
    ["a description", (value: string) => `holds ${value}`],
  ])("detects differing replicas when the policy's copyOf returns %s", async (_, show) => {
    await expect(write(ownStorage(false, show))).rejects.toThrow('The copies of "k" differ');
    await expect(write(ownStorage(true, show))).resolves.toBeUndefined();
  });

  test("is reported as impossible to check if the policy has no copyOf method", async () => {
    const registry = { systems: [createCacheSystem([ownStorage(true)])], invariants };
    const scenario = {
      name: "quiet",
      story: "No faults.",
      workload: { operations: 2, keys: 1, mix: { set: 1 } },
    };
    expect(
      await checkScenario(registry, "", scenario, { policy: "own", seeds: 1, failingPlans: "never" }),
    ).toMatch(/replicas-converge could not be checked: .* needs copyOf/);
  });
});
