import { expect, test } from "vitest";
import { drawPlan, run } from "../../../sim/cli/entries/index.ts";
import { createCacheSystem } from "../../../sim/cache/cache.ts";
import type { Policy } from "../../../src/index.ts";
import { abd } from "../../../src/policies/abd.ts";
import { defined } from "../../support/defined.ts";

/** The node n2 keeps each record with this change, and nothing repairs it. */
function storing(change: object): Policy {
  return {
    ...abd,
    background: [],
    create(kit) {
      const node = abd.create(kit);
      const answer: typeof node.answer = (from, request) => {
        if (kit.self !== "n2" || request.type !== "store") return node.answer(from, request);
        const reply = node.answer(from, request);
        kit.store.drop([defined(kit.store.get(request.record.key))]);
        kit.store.apply({ ...request.record, ...change });
        return reply;
      };
      return { ...node, answer };
    },
  };
}

const jump = { kind: "clock-jump", startMs: 0, endMs: 0, machine: "n2", isCorrected: false } as const;

test.each([
  { copy: "another expiry", change: { expireAtMs: 4e12 }, clocks: "right", faults: [] },
  { copy: "another value", change: { value: '"x"' }, clocks: "set back", faults: [{ ...jump, jumpMs: -50 }] },
  { copy: "another value", change: { value: '"x"' }, clocks: "outvoted", faults: [{ ...jump, jumpMs: 8e6 }] },
])("replicas-converge finds a copy with $copy if clocks are $clocks", async ({ change, faults }) => {
  const drawn = drawPlan({
    name: "one-write",
    story: "One write.",
    cluster: { machines: 3, durability: "journal" },
    workload: { clients: 1, operations: 1, keys: 1, mix: { set: 1 } },
    invariants: ["replicas-converge"],
    monitors: "basic",
  });
  const plan = { ...drawn, faults, clockSkewMs: 100, progress: { limitMs: 1000 } };
  expect((await run(plan)).violations).toEqual([]);
  const { violations } = await run(plan, { system: createCacheSystem([storing(change)]) });
  expect(violations.map(({ invariant }) => invariant)).toContain("replicas-converge");
});
