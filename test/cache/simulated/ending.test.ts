import { expect, test } from "vitest";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import type { Cache } from "../../../src/index.ts";
import { cachePlan } from "../../support/cache-plan.ts";
import { outcomeOf } from "../../support/api-runs.ts";

const FAULT = { kind: "rolling-restart", machines: ["n1"], startMs: 1000, endMs: 3000, downMs: 100 } as const;

/** A program is told to end, and has a second for it. */
const PLAN: Plan = cachePlan({
  policy: "abd",
  operations: [{ id: "c1#1", client: "c1", atMs: 100, f: "set", key: "k", input: { value: "v" } }],
  faults: [{ ...FAULT, machines: [...FAULT.machines], graceMs: 1000 }],
  phases: { healMs: 3500, settleMs: 6500, endMs: 7500 },
});

test.each(["messages", "connections"] as const)(
  "a stopped cache leaves no activity behind, with the transport %s",
  async (transport) => {
    const { violations } = await outcomeOf({ ...PLAN, cluster: { ...PLAN.cluster, transport } }, () => ({}));
    expect(violations).toEqual([]);
  },
);

test("a cache that keeps its timers after stop is reported as a violation", async () => {
  const { violations } = await outcomeOf(PLAN, (): Partial<Cache> => ({ stop: async () => {} }));
  const texts = violations.map(({ summary }) => summary).join("; ");
  expect(texts).toMatch(/had \d+ timers after it had been stopped/);
});
