import { expect, test } from "vitest";
import { createCacheSystem } from "../../../sim/cache/cache.ts";
import { invariantByName } from "../../../sim/cache/invariants/index.ts";
import type { Invariant } from "../../../sim/engine/contract/invariant.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { run } from "../../../sim/engine/run/run.ts";
import { majorityOf } from "../../../src/replication/membership/placement.ts";
import { type Policy, policyNamed } from "../../../src/index.ts";
import { cachePlan } from "../../support/cache-plan.ts";

const invariant = invariantByName("no-contradiction") as Invariant;
const named = (name: string): Policy => policyNamed(name) as Policy;

const operations: Plan["operations"] = ["c1", "c2", "c3"].map((client, index) => ({
  id: `${client}#1`,
  client,
  atMs: 1000 + 100 * index,
  f: "set",
  key: "k1",
  input: { value: `${client}:1` },
}));

/** What the nodes contradict each other in. */
async function contradictions(
  policy: Policy,
  faults: Plan["faults"] = [],
  monitors: Plan["monitors"] = "all",
): Promise<readonly string[]> {
  const plan = cachePlan({ policy: policy.name, invariants: [invariant.name], operations, faults, monitors });
  const { violations } = await run(plan, { system: createCacheSystem([policy]), invariants: [invariant] });
  return violations.map(({ summary }) => summary);
}

test("an acknowledged write stored on fewer replicas than the policy declares is a violation", async () => {
  const asyncPrimary = named("async-primary");
  expect(await contradictions(asyncPrimary)).toEqual([]);
  expect(await contradictions({ ...asyncPrimary, acknowledgedBy: majorityOf }, [], "basic")).toEqual([
    expect.stringMatching(/^n\d confirmed a write of "k1" that 1 of 2 owners store/i),
  ]);
});

test("the simulator reports a policy whose replies leave out a peer's restart that the sender knows of", async () => {
  const crash = { kind: "crash", startMs: 500, endMs: 600, machine: "n3" } as const;
  const abd = named("abd");
  const forgetful: Policy = {
    ...abd,
    create(kit) {
      const node = abd.create(kit);
      return {
        ...node,
        answer(from, request) {
          const reply = node.answer(from, request);
          return reply === null ? null : { ...reply, known: [] };
        },
      };
    },
  };
  expect(await contradictions(abd, [crash])).toEqual([]);
  expect(await contradictions(forgetful, [crash])).toContainEqual(
    expect.stringMatching(/^n\d did not tell n\d that n\d had restarted/i),
  );
});
