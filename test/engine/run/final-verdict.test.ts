import { expect, test } from "vitest";
import { systems } from "../../../sim/cache/index.ts";
import { knownInvariants } from "../../../sim/cache/invariants/index.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { optionsFor } from "../../../sim/engine/registry/registry.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { cachePlan } from "../../support/cache-plan.ts";

const registry = { systems, invariants: knownInvariants };
const write = { id: "c1#1", client: "c1", atMs: 100, f: "set", key: "k", input: { value: "a" } };
const read = { id: "c2#1", client: "c2", atMs: 250, f: "get", key: "k" };

async function bothRuns(changes: Partial<Plan>) {
  const plan = cachePlan({ operations: [write, read], invariants: ["linearizable"], ...changes });
  const options = optionsFor(registry, plan);
  return { early: await run(plan, { ...options, endsEarly: true }), whole: await run(plan, options) };
}

test("a run that checks only the operation history stops soon after the last response, with the same history as a full run", async () => {
  const { early, whole } = await bothRuns({});
  expect([early.record.endUs, whole.record.endUs]).toEqual([300_000, 6_000_000]);
  expect(early.record.history).toEqual(whole.record.history);
});

test("a run does not end early before a paused machine has processed a request whose client timed out", async () => {
  const { early, whole } = await bothRuns({
    faults: [{ kind: "pause", machine: "n1", startMs: 50, endMs: 3000 }],
  });
  expect(early.record.history[0]).toMatchObject({ result: "indeterminate", takenUs: 3_000_000 });
  expect(early.record.history).toEqual(whole.record.history);
  expect(early.record.endUs).toBeLessThan(whole.record.endUs);
});

test.each<[string, Partial<Plan>]>([
  ["an invariant looks at the end of the run", { invariants: ["linearizable", "replicas-converge"] }],
  ["no claims conflict", { invariants: ["commits-agree"] }],
  ["the plan checks progress", { progress: { limitMs: 1000 } }],
  ["a loader may run in the background", { operations: [{ ...write, f: "getOrLoad" }] }],
])("a run does not end early if %s", async (_, changes) => {
  const { early, whole } = await bothRuns(changes);
  expect(early.digest).toBe(whole.digest);
  expect(early.violations).toEqual(whole.violations);
});
