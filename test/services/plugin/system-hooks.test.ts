import { readFileSync } from "node:fs";
import { expect, test, vi } from "vitest";
import {
  cacheSystem,
  drawPlan,
  loadPlan,
  planSchema,
  replay,
  run,
  type System,
  type Plan,
} from "../../../sim/cli/entries/index.ts";
import { reporterOf } from "../../../sim/campaign/report/calls/call-reporter.ts";
import { registryGiven } from "../../../sim/cli/library/registry.ts";
import { createQuiescence } from "../../../sim/engine/kernel/quiescence.ts";
import { knownSecrets, Secrets } from "../../../sim/engine/text/secrets.ts";
import { planOf } from "../../../sim/engine/registry/registry.ts";
import type { Job } from "../../../sim/engine/registry/job.ts";

const trials = { readyMs: 0, setup: [], ignoredTables: [], pairs: [] };
const plan = { ...drawPlan("calm", { invariants: [] }), operations: [], trials };

test("a system with a custom host gets its findings and race results recorded, with secrets hidden", async ({
  onTestFinished,
}) => {
  // Keeps the secret from changing the output of other tests in this thread.
  const add = vi.spyOn(knownSecrets, "add").mockImplementation((value) => value);
  onTestFinished(() => add.mockRestore());
  const password = "k7Qz9xLm2Vt8";
  const system: System = {
    ...cacheSystem,
    host: () => ({
      tripwire: { engage() {}, release() {}, leaks: [] },
      quiescence: createQuiescence(),
      clientMachine: null,
      begin() {},
      boot: () => ({ perform: vi.fn<() => never>(), replicas: () => [] }),
      terminate: () => false,
      crashed() {},
      through: () => null,
      end() {},
      runTrials: async () => [{ orderCount: 3, isSuspect: true }],
      secrets: () => new Secrets({ password }),
      check: () => [{ invariant: "own", key: null, summary: `saw ${password}`, operations: [], notes: [] }],
      tested: () => ({ routes: [] }),
      coverage: () => ({ code: [], calls: [] }),
      databases: () => [],
    }),
  };
  const check = vi.fn<() => never[]>(() => []);
  const { record, coverage } = await run(plan, { system, invariants: [{ name: "own", check }] });
  expect(record.checkFindings?.[0]?.summary).toMatch(/^saw \[hidden/);
  expect(record).toMatchObject({ pairs: [{ orderCount: 3 }], routes: [] });
  expect(coverage).toEqual({ code: [], calls: [] });
  expect(check).toHaveBeenCalledWith(expect.objectContaining({ databases: [] }));
});

test("the race search uses a custom system's own list of requests to race", async () => {
  const pair = { before: [], requests: ["a", "a"] as [string, string], reads: [], settleMs: 0 };
  const pairs = [{ pair, setup: [], orderCount: 1 }];
  const catalog = { ...trials, pairs, scenario: "races" as const, operations: [], notes: [] };
  const hooks = { findPairs: async () => catalog, searchShortfall: async () => "few", onlyTrials: "why" };
  const machines = { services: ["api"], clients: "clients" };
  const registry = registryGiven({ systems: [{ ...cacheSystem, ...hooks, machines }] });
  const search = registry.systems[0]?.trials;
  expect(await search?.findPairs("abd", "races")).toBe(catalog);
  expect([search?.onlyBecause, await search?.searchShortfall("abd")]).toEqual(["why", "few"]);
  const job = (await search?.jobOf(registry, "abd", "races")) as Job;
  expect(planOf(registry, job, 1).cluster.machines).toEqual(["api", "clients"]);
});

test("the failure report of a custom system lists its machines' crashes", async () => {
  const system = { ...cacheSystem, machines: { services: ["n1"], clients: "n2" } };
  const replayed = await replay({ ...drawPlan("crash-restart"), operations: [] }, { system });
  const violation = { invariant: "own", key: null, summary: "", operations: [], notes: [] };
  expect(reporterOf(replayed)?.findingStory(replayed, violation).steps.join()).toMatch(/crash/i);
});

test("a test plan whose service readiness time is not a number is rejected when validated, loaded or run", async () => {
  const wrong = { ...plan, trials: { ...trials, readyMs: "soon" as never } };
  expect(planSchema.safeParse(wrong).error?.issues).toMatchObject([{ path: ["trials", "readyMs"] }]);
  expect(JSON.stringify(loadPlan(JSON.stringify(wrong), "plan", {}))).toContain("trials.readyMs");
  await expect(run(wrong)).rejects.toThrow("plan trials.readyMs");
});

test("clients start after twice the startup time that a custom system reports", async () => {
  const golden = new URL("../../determinism/plans/calm-abd.plan.json", import.meta.url);
  const former = JSON.parse(readFileSync(golden, "utf8")) as Plan;
  const system: System = { ...cacheSystem, startupMs: () => Promise.resolve(3000) };
  const { plan } = await run({ ...former, rules: ["await-startup"] }, { system });
  expect(plan.operations[0]?.atMs).toBeCloseTo(Number(former.operations[0]?.atMs) + 6000);
});
