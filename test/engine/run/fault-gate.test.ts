import { describe, expect, test } from "vitest";
import type { Fault } from "../../../sim/engine/world/faults/index.ts";
import { cachePlan, replayCache } from "../../support/cache-plan.ts";
import type { SystemNode } from "../../../sim/engine/contract/system-node.ts";
import { createFaultGate } from "../../../sim/engine/run/fault-gate.ts";
import type { BuiltWorld } from "../../../sim/engine/world/world.ts";
import { type BudgetedRun, FaultBudget } from "../../../sim/engine/run/fault-budget.ts";

const gateOf = (run: BudgetedRun) =>
  createFaultGate(run, { tellsRecovery: true }, {} as BuiltWorld, new FaultBudget(run));

/** Each machine crashes once it has answered a read for the first time. */
const crashes = ["n1", "n2", "n3"].map((machine): Fault => {
  const when = { machine, sends: ["read-reply"], number: 1, lastsMs: 500 };
  return { kind: "crash", startMs: 1000, endMs: 9000, machine, when };
});
const reads = Array.from({ length: 200 }, (_, index) => {
  const client = `c${(index % 3) + 1}`;
  return { id: `${client}#${index}`, client, atMs: 1000 + index * 20, f: "get", key: "a" };
});

/**
 * The machines that crash, and how many are without their memory at the same time, until they have caught up.
 */
async function crashesOf(forgettingMax?: number) {
  const { events, outcome } = await replayCache({
    ...cachePlan({ operations: reads, faults: crashes }),
    ...(forgettingMax !== undefined && { forgettingMax }),
  });
  const times = events.flatMap(({ kind, timeUs }) => (kind === "machine.crash" ? [timeUs / 1000] : []));
  return { times, violations: outcome.violations };
}

test("by default, a second machine crashes on schedule while the first is still down", async () => {
  const { times } = await crashesOf();
  expect(times).toHaveLength(3);
  expect((times[1] as number) - (times[0] as number)).toBeLessThan(500);
});

test("with data loss limited to one machine at a time, each crash waits until the previous machine has recovered", async () => {
  const { times, violations } = await crashesOf(1);
  expect(times).toHaveLength(3);
  for (const [index, time] of times.slice(1).entries()) {
    expect(time - (times[index] as number)).toBeGreaterThan(500);
  }
  expect(violations).toEqual([]);
});

test("no planned crash happens if the plan allows no machine to lose its data", async () => {
  expect((await crashesOf(0)).times).toEqual([]);
});

test("after a node loses its disk and crashes again, no other node is crashed until it has caught up", async () => {
  const crash = (startMs: number, machine: string, sends: string, keepsDisk: boolean): Fault => {
    const when = { machine, sends: [sends], number: 1, lastsMs: 100 };
    return { kind: "crash", startMs, endMs: 9000, machine, keepsDisk, when };
  };
  const plan = cachePlan({
    operations: reads,
    faults: [
      crash(1000, "n1", "read-reply", false),
      {
        kind: "partition",
        startMs: 1050,
        endMs: 3000,
        shape: "isolate-one",
        left: ["n1"],
        right: ["n2", "n3"],
      },
      crash(1050, "n1", "pull", true),
      crash(1300, "n2", "read-reply", false),
    ],
  });
  const { events } = await replayCache({
    ...plan,
    cluster: { ...plan.cluster, durability: "journal" },
    forgettingMax: 1,
  });
  const [first, second, third] = events.filter(({ kind }) => kind === "machine.crash");
  expect([first, second, third].map((event) => event?.machine)).toEqual(["n1", "n1", "n2"]);
  // While n1 was cut off, it could not catch up.
  expect(second?.timeUs).toBeLessThan(1_500_000);
  expect(third?.timeUs).toBeGreaterThan(3_000_000);
});

test("by default, a planned crash is skipped while another of three replicas is still recovering its data", () => {
  function mayCrash(machine: string, startingOver: string | null, replication = 3): boolean {
    const base = cachePlan({ operations: reads });
    const plan = { ...base, cluster: { ...base.cluster, replication } };
    const nodeOf = (id: string) => ({ isStartingOver: () => id === startingOver }) as SystemNode;
    const gate = gateOf({ plan, nodeOf, nowMs: () => 0 });
    return gate.take({ kind: "crash", startMs: 0, endMs: 100, machine });
  }
  expect(mayCrash("n1", null)).toBe(true);
  expect(mayCrash("n1", "n2")).toBe(false);
  expect(mayCrash("n2", "n2")).toBe(true);
  expect(mayCrash("n1", "n2", 5)).toBe(true);
});

test("a machine stopped by the first step of a rolling restart is started again", async () => {
  for (const startMs of [1000, 1001, 1002, 1003, 1004]) {
    const fault: Fault = { kind: "rolling-restart", startMs, endMs: 3000, machines: ["n3"], downMs: 100 };
    const { outcome } = await replayCache(cachePlan({ faults: [fault], forgettingMax: 1 }));
    expect(outcome.record.machines.at(-1)).toMatchObject({ isUp: true, incarnation: 2 });
  }
});

describe("with node discovery, a planned removal of a machine", () => {
  const crash: Fault = { kind: "crash", startMs: 0, endMs: 100, machine: "n1" };

  function cluster(replication = 3) {
    const machines = ["n1", "n2", "n3", "n4", "n5"];
    const changes = [{ atMs: 0, remove: ["n5"] }];
    const plan = cachePlan({ cluster: { machines, replication, discovery: true }, changes });
    const seen = { nowMs: 0, members: machines, behind: ["n5"] };
    const nodeOf = (id: string) =>
      ({
        members: () =>
          seen.members.length === 0 ? null : { epoch: 1, members: seen.members, isChanging: false },
        hasRecovered: () => !seen.behind.includes(id),
      }) as unknown as SystemNode;
    const gate = gateOf({ plan, nodeOf, nowMs: () => seen.nowMs });
    return { seen, gate };
  }

  test("blocks further crashes and removals until the cluster has dropped it from its members", () => {
    const { seen, gate } = cluster();
    expect([gate.lose(["n5"]), gate.take(crash), gate.lose(["n4"])]).toEqual([true, false, false]);
    seen.members = ["n1", "n2", "n3", "n4"];
    expect(gate.take(crash)).toBe(true);
  });

  test("waits until a crashed machine has caught up", () => {
    const { seen, gate } = cluster();
    expect([gate.take(crash), gate.lose(["n5"])]).toEqual([true, false]);
    [seen.nowMs, seen.behind] = [200, ["n1"]];
    expect(gate.lose(["n5"])).toBe(false);
    seen.behind = [];
    expect(gate.lose(["n5"])).toBe(true);
  });

  test("waits until the cluster has started", () => {
    const { seen, gate } = cluster();
    const { members } = seen;
    seen.members = [];
    expect(gate.lose(["n5"])).toBe(false);
    [seen.members, seen.behind] = [members, ["n2"]];
    expect(gate.lose(["n5"])).toBe(false);
    seen.behind = [];
    expect(gate.lose(["n5"])).toBe(true);
  });

  test("leaves room for one crash but no second removal, in a cluster that tolerates losing two machines", () => {
    const { gate } = cluster(5);
    expect([gate.lose(["n5"]), gate.take(crash), gate.lose(["n4"])]).toEqual([true, true, false]);
  });
});
