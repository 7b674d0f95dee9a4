import { expect, test } from "vitest";
import { invariants } from "../../../sim/cache/invariants/index.ts";
import { systems } from "../../../sim/cache/index.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { loadPlan } from "../../../sim/engine/plan/load/load-plan.ts";
import { checkPlan } from "../../../sim/engine/plan/load/load-plan-check.ts";
import { planText } from "../../../sim/engine/plan/plan-text.ts";
import { variedSeed } from "../../../sim/engine/plan/vary/varied-seed.ts";
import { scenarioSchema } from "../../../sim/engine/plan/scenario/scenario.ts";
import { namesOf, planOf } from "../../../sim/engine/registry/registry.ts";
import { shrink } from "../../../sim/engine/shrink/shrink.ts";
import type { Fault } from "../../../sim/engine/world/faults/index.ts";
import { cachePlan, replayCache } from "../../support/cache-plan.ts";
import { defined } from "../../support/defined.ts";
import { seedCount } from "../../support/depth.ts";

const registry = { systems, invariants };

function plansOf(fields: object, policy = "abd"): Plan[] {
  const scenario = scenarioSchema.parse({ name: "x", story: "y", worlds: "small", ...fields });
  const plans = Array.from({ length: 100 }, (_, seed) => planOf(registry, { scenario, policy }, seed));
  const known = namesOf(registry);
  for (const plan of plans) expect(checkPlan(plan, known)).toEqual([]);
  // A campaign writes them to files, to be replayed.
  for (const plan of plans.slice(0, seedCount(10, 100))) {
    const loaded = loadPlan(planText(plan), "x.plan.json", known);
    expect(loaded.ok ? [] : loaded.problems).toEqual([]);
  }
  return plans;
}

/** The numbers, each once, in order. */
function distinct(numbers: readonly (number | undefined)[]): (number | undefined)[] {
  return [...new Set(numbers)].sort((a = 0, b = 0) => a - b);
}

test.each([
  ["a removal", { changes: [{ remove: ["n5"], at: "1s" }] }, [undefined]],
  ["a new name", { faults: [{ kind: "new-name" }] }, [undefined]],
  ["a drain", { changes: [{ drain: ["n5"], at: "1s" }] }, [1, 2, 3, undefined]],
])("the read quorum is drawn only if no member is permanently lost: %s", (_, fields, quorums) => {
  const cluster = { machines: 5, transport: "connections", discovery: true };
  const plans = plansOf({ cluster, workload: { clients: 1, operations: 2, keys: 1 }, ...fields }, "quorum");
  const affected = plans.filter(({ changes = [], faults }) => changes.length + faults.length > 0);
  expect(distinct(affected.map(({ thresholds }) => thresholds?.["read"]))).toEqual(quorums);
});

test("randomly generated small clusters vary in page size, grace period, replication and key count", () => {
  const plans = plansOf({ cluster: { machines: 6 }, workload: { clients: 4, operations: 30, keys: 3 } });
  expect(distinct(plans.map(({ thresholds }) => thresholds?.["versionsPerPull"]))).toEqual([
    1,
    2,
    3,
    undefined,
  ]);
  expect(distinct(plans.map(({ cluster }) => cluster.replication))).toEqual([1, 2, 3, 4, 5]);
  const keyCounts = plans.map(({ operations }) => new Set(operations.map(({ key }) => key)).size);
  expect(distinct(keyCounts)).toEqual([1, 2, 3, 20, 200]);
  const graces = plans.flatMap(({ timing }) => timing?.["graceMs"] ?? []);
  expect(graces.length).toBeGreaterThan(30);
  expect(Math.max(...graces)).toBeLessThanOrEqual(8000);
});

test("randomly generated small clusters keep replication within the member count, and keep the scenario's settings", () => {
  const plans = plansOf({
    cluster: { machines: 4, replication: 2 },
    changes: [{ drain: ["n4"] }],
    timing: { graceMs: "5s" },
    thresholds: { versionsPerPull: 7 },
    faults: [{ kind: "crash", count: 3 }],
  });
  expect(distinct(plans.map(({ cluster }) => cluster.replication))).toEqual([1, 2, 3, 4]);
  for (const { timing, thresholds, cluster, faults, changes } of plans) {
    if (changes !== undefined) expect(cluster.replication).toBeLessThan(4);
    expect([timing?.["graceMs"], thresholds?.["versionsPerPull"]]).toEqual([5000, 7]);
    // Without a majority that remembers, no machine may forget.
    if (cluster.replication < 3) expect(faults).toEqual([]);
  }
});

test("randomly generated small clusters use only replication factors that the policy's quorum sizes allow", () => {
  const fields = { cluster: { machines: 6, replication: 3 }, faults: [{ kind: "crash", count: 3 }] };
  const copies = (policy: string) =>
    distinct(
      plansOf(fields, policy).map(({ cluster: { machines, replication } }) => {
        expect(machines.length).toBeGreaterThanOrEqual(replication);
        return replication;
      }),
    );
  expect(copies("quorum")).toEqual([1, 2, 3, 4, 5]);
  expect(copies("abd(hedge=0)")).toEqual([1, 2, 3, 4, 5]);
  // Two and two of four need not meet.
  expect(copies("quorum(read=2,write=2)")).toEqual([2, 3]);
});

test("randomly generated small clusters vary in fault count, membership changes, TTL mode and client speed", () => {
  const plans = plansOf({
    cluster: { machines: 4, spares: 2 },
    workload: { clients: 2, operations: 20 },
    changes: [{ add: ["s1"] }, { add: ["s2"] }],
    faults: [{ kind: "pause", count: 1 }],
  });
  expect(distinct(plans.map(({ changes }) => changes?.length))).toEqual([1, 2, undefined]);
  expect(distinct(plans.map(({ faults }) => faults.length))).toEqual([0, 1]);
  expect(new Set(plans.map(({ cluster }) => cluster.ttlMode))).toEqual(new Set(["relative", undefined]));
  // Twenty rounds in 12.5 s: there is hardly ever a tenth of a second in which a client acts five times.
  const hurried = plans.filter(({ operations }) => {
    const times = operations.filter(({ client }) => client === "c1").map(({ atMs }) => atMs);
    return times.some((atMs, index) => (times[index + 4] ?? Number.POSITIVE_INFINITY) - atMs < 100);
  });
  expect(hurried.length).toBeGreaterThan(20);
  expect(hurried.length).toBeLessThan(60);
});

test("some randomly generated small clusters have just one machine, and then give every write a TTL", () => {
  const plans = plansOf({
    cluster: { machines: 5 },
    workload: { mix: { set: 1 }, ttl: { lasts: "1s", share: "10%" } },
  });
  const alone = plans.filter(({ cluster }) => cluster.machines.length === 1);
  expect(alone.length).toBeGreaterThan(5);
  expect(alone.length).toBeLessThan(30);
  for (const { operations, detours } of alone) {
    expect(detours).toBeUndefined();
    const writes = operations.filter(({ f }) => f === "set");
    expect(writes.every(({ input }) => (input as { ttlMs?: number }).ttlMs !== undefined)).toBe(true);
  }
});

test("some randomly generated small clusters use unusual machine and key names, consistently throughout the plan", () => {
  const plans = plansOf({
    cluster: { machines: 4, spares: 1 },
    network: { links: [{ from: "n1", loss: "1%" }] },
    workload: { keys: 2 },
    changes: [{ add: ["s1"], drain: ["n2"], asks: "n3" }],
    faults: [{ kind: "crash", among: "n4", count: 1 }],
  });
  const named = plans.filter(({ cluster }) => cluster.machines.includes("B1"));
  expect(named.length).toBeGreaterThan(25);
  expect(named.length).toBeLessThan(55);
  for (const { cluster, network, changes, faults } of named) {
    const [first, second, third, fourth, spare] = cluster.machines;
    expect(cluster.spares).toEqual([spare]);
    expect(network.links).toMatchObject([{ from: first }]);
    expect(changes).toMatchObject([{ add: [spare], drain: [second], asks: third }]);
    for (const fault of faults) expect(fault).toMatchObject({ machine: fourth });
  }
  const keys = plans.filter(({ operations }) => operations.some(({ key }) => key === "user:10"));
  expect(keys.length).toBeGreaterThan(25);
  expect(
    plansOf({ cluster: { machines: ["a", "b"] } }).every(({ cluster }) => cluster.machines[0] === "a"),
  ).toBe(true);
});

test("some randomly generated small clusters send client requests to a spare machine that joins later", () => {
  const plans = plansOf({ cluster: { machines: 3, spares: 1 }, changes: [{ add: ["s1"] }] });
  const served = plans.filter(({ clients }) =>
    clients.some(({ id, machine }) => /^c\d+$/.test(id) && machine === "s1"),
  );
  expect(served.length).toBeGreaterThan(5);
  for (const { changes } of served) expect(changes).toHaveLength(1);
});

test("randomly generated small clusters with a write-ahead log never use relative TTLs", () => {
  for (const { cluster } of plansOf({ cluster: { machines: 3, durability: "journal" } })) {
    expect(cluster.ttlMode).toBeUndefined();
  }
});

test("randomly generated small clusters keep the machines that a fault names", () => {
  const faults = [{ kind: "slow-link", from: "n5", to: "n4", count: 1 }];
  const plans = plansOf({ cluster: { machines: 5 }, swarm: false, faults });
  for (const { cluster } of plans) expect(cluster.machines).toHaveLength(5);
});

test("the guided search produces only valid plans from a scenario with `worlds: small`", () => {
  const scenario = scenarioSchema.parse({ name: "x", story: "y", worlds: "small", strategy: "guided" });
  for (let first = 0; first < 40; first++) {
    const plan = planOf(registry, { scenario, policy: "abd" }, variedSeed(first, 0.3));
    expect(checkPlan(plan, namesOf(registry))).toEqual([]);
  }
});

test("a scenario with `worlds: usual` generates test plans with the default timings and thresholds", () => {
  const [plan] = plansOf({ worlds: "usual" });
  expect(defined(plan).timing).toBeUndefined();
  expect(defined(plan).thresholds).toBeUndefined();
});

const writes: Plan["operations"] = ["a", "b", "c"].map((key, index) => {
  return { id: `c1#${index}`, client: "c1", atMs: 100 + index * 50, f: "set", key, input: { value: key } };
});
const crash: Fault = { kind: "crash", startMs: 500, endMs: 700, machine: "n3" };

test("with the smallest page size, a restarted node catches up one record per page", async () => {
  const plan = cachePlan({ operations: writes, faults: [crash] });
  const pagesOf = async (thresholds: Plan["thresholds"]): Promise<number> => {
    const { events, outcome } = await replayCache({
      ...plan,
      ...(thresholds !== undefined && { thresholds }),
    });
    expect(outcome.violations).toEqual([]);
    const replies = events.flatMap(({ kind, machine, data }) => {
      const { message } = data as {
        readonly message?: { readonly type: string; readonly records?: unknown[] };
      };
      return kind === "net.deliver" && machine === "n3" && message?.type === "pull-reply" ? [message] : [];
    });
    return Math.max(...replies.map(({ records = [] }) => records.length));
  };
  expect(await pagesOf(undefined)).toBe(3);
  expect(await pagesOf({ charactersPerPage: 1 })).toBe(1);
});

test("shrinking removes timing and threshold overrides that the failure does not need", async () => {
  const plan = cachePlan({
    policy: "naive",
    operations: [
      ...writes,
      { id: "c2#1", client: "c2", atMs: 100, f: "set", key: "a", input: { value: "d" } },
    ],
    invariants: ["replicas-converge"],
    timing: { repairMs: 300, retryMs: 50 },
    thresholds: { charactersPerPage: 1, versionsPerPull: 2 },
  });
  const shrunk = await shrink(plan, { registry });
  expect(shrunk).toMatchObject({ kind: "shrunk" });
  const left = shrunk.kind === "shrunk" ? shrunk.plan : plan;
  expect([left.timing, left.thresholds]).toEqual([undefined, undefined]);
});
