import { expect, test } from "vitest";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import type { Replay } from "../../../sim/engine/trace/replay.ts";
import { cachePlan, endings, replayCache } from "../../support/cache-plan.ts";

const operations: Plan["operations"] = [
  { id: "c1#1", client: "c1", atMs: 1000, f: "set", key: "k", input: { value: "one" } },
  { id: "c1#2", client: "c1", atMs: 15_000, f: "get", key: "k" },
];

function planOf(cluster: Partial<Plan["cluster"]>, changes: Plan["changes"]): Plan {
  return cachePlan({
    cluster: {
      machines: ["n1", "n2", "n3"],
      replication: 3,
      transport: "connections",
      discovery: true,
      ...cluster,
    },
    clients: [{ id: "c1", machine: "n1" }],
    operations,
    changes,
    phases: { healMs: 6000, settleMs: 14_000, endMs: 17_000 },
  });
}

/** When machines began and ended incarnations, in order. */
function incarnationsIn({ events }: Replay): readonly string[] {
  return events.flatMap(({ kind, machine, timeUs }) =>
    kind.startsWith("machine.") && timeUs > 0 ? [`${machine} ${kind.slice("machine.".length)}`] : [],
  );
}

test("a node leaves a cluster of three and comes back, twice", async () => {
  const away = { atMs: 2000, drain: ["n3"] };
  const back = { atMs: 2000, add: ["n3"] };
  const replay = await replayCache(planOf({}, [away, back, away, back]));
  expect(incarnationsIn(replay)).toEqual(["n3 exit", "n3 boot", "n3 exit", "n3 boot"]);
  expect(endings(replay.outcome)).toEqual({ "c1#1": "ok", "c1#2": "one" });
  expect(replay.outcome.violations).toEqual([]);
});

test("a spare node replaces a lost node, which disappears from every member list", async () => {
  const machines = ["n1", "n2", "n3", "n4", "s1"];
  const changes = [
    { atMs: 2000, add: ["s1"] },
    { atMs: 2100, remove: ["n4"], meanwhile: true },
  ];
  const replay = await replayCache(planOf({ machines, spares: ["s1"] }, changes));
  expect(incarnationsIn(replay)).toEqual(["s1 boot", "n4 crash"]);
  const { machines: ends } = replay.outcome.record;
  expect(ends.map(({ members }) => members?.members)).toEqual([
    ...Array.from({ length: 3 }, () => ["n1", "n2", "n3", "s1"]),
    undefined,
    ["n1", "n2", "n3", "s1"],
  ]);
  expect(replay.outcome.violations).toEqual([]);
});

test("a crash fault does not boot a spare machine before it is added", async () => {
  const faults: Plan["faults"] = [{ kind: "crash", machine: "s1", startMs: 1000, endMs: 1500 }];
  const machines = ["n1", "n2", "n3", "s1"];
  const plan = planOf({ machines, spares: ["s1"] }, [{ atMs: 3000, add: ["s1"] }]);
  const replay = await replayCache({ ...plan, faults });
  expect(replay.events.findLast(({ kind }) => kind === "machine.boot")?.timeUs).toBe(3_000_000);
  expect(replay.outcome.violations).toEqual([]);
});
