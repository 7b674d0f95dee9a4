import { expect, test } from "vitest";
import { drawPlan, type Plan, run } from "../../../sim/cli/entries/index.ts";

test.each([
  { replication: 1, durability: "memory", restarts: false },
  { replication: 1, durability: "journal", restarts: true },
  { replication: 3, durability: "memory", restarts: true },
] as const)(
  "with $replication copies in $durability, a sequence restarts a node: $restarts",
  async ({ restarts, ...cluster }) => {
    const drawn = drawPlan({
      name: "restart",
      story: "A sequence restarts a node.",
      cluster: { machines: 3, ...cluster },
      workload: { clients: 1, operations: 0, keys: 1 },
      monitors: "all",
    });
    const sequence: Plan["faults"][number] = {
      kind: "sequence",
      id: "t1",
      key: "k1",
      order: ["n1", "n2", "n3"],
      startMs: 0,
      endMs: 5000,
      waitMs: 15_000,
      actions: [
        { do: "write", on: "n1", key: 2, keys: 6, count: 6 },
        { do: "restart", on: "n2" },
      ],
    };
    const { violations, record } = await run({ ...drawn, faults: [sequence] });
    expect(violations).toEqual([]);
    expect(record.machines.some(({ incarnation }) => incarnation > 1)).toBe(restarts);
  },
);
