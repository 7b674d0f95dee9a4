import assert from "node:assert/strict";
import { describe, expect, test } from "vitest";
import { drawPlan } from "../../../sim/engine/plan/draw/draw-plan.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import { type Scenario, scenarioSchema } from "../../../sim/engine/plan/scenario/scenario.ts";
import { inputOf } from "../../../sim/cache/workload/cache-input.ts";
import { plainCache } from "../../support/plain-cache.ts";
import { assertOrder } from "../../support/assert-order.ts";

function scenario(fields: object = {}): Scenario {
  return scenarioSchema.parse({ name: "x", story: "y", ...fields });
}

function draw(of: Scenario, seed = 1): Plan {
  return drawPlan(of, { seed, system: plainCache, policy: "abd", invariants: ["linearizable"] });
}

function operationsOf(plan: Plan, client: string): Plan["operations"] {
  return plan.operations.filter((operation) => operation.client === client);
}

const crashes = [{ kind: "crash", count: 20, lasts: "100ms..1s" }];

describe("a randomly generated test plan", () => {
  const plan = draw(scenario());

  test("records its scenario, seed, system, policy, invariants and phases", () => {
    expect(plan).toMatchObject({
      scenario: "x",
      seed: 1,
      system: "cache",
      policy: "abd",
      invariants: ["linearizable"],
      phases: { healMs: 10_000, settleMs: 15_000, endMs: 18_000 },
      deadlineMs: 1000,
    });
    expect(draw(scenario({ invariants: ["no-expired-hit"] })).invariants).toEqual(["no-expired-hit"]);
  });

  test("is the same for every policy", () => {
    const other = drawPlan(scenario(), {
      seed: 1,
      system: { ...plainCache, name: "other" },
      policy: "naive",
      invariants: [],
    });
    expect({ ...other, system: "cache", policy: "abd", invariants: ["linearizable"] }).toEqual(plan);
  });

  test("shares no mutable object with its scenario", () => {
    const of = scenario({ invariants: ["a"] });
    const before = structuredClone(of);
    const drawn = draw(of);
    drawn.cluster.machines.push("n4");
    drawn.invariants.push("b");
    drawn.network.latency = { kind: "constant", ms: 1 };
    drawn.network.loss = 1;
    expect(of).toEqual(before);
  });

  test("assigns clients to machines round-robin, plus one audit client per machine", () => {
    expect(plan.clients).toEqual([
      { id: "c1", machine: "n1" },
      { id: "c2", machine: "n2" },
      { id: "c3", machine: "n3" },
      { id: "c4", machine: "n1" },
      { id: "audit-n1", machine: "n1" },
      { id: "audit-n2", machine: "n2" },
      { id: "audit-n3", machine: "n3" },
    ]);
  });

  test("numbers each client's operations, and writes each value once", () => {
    for (const client of ["c1", "c2", "c3", "c4"]) {
      const operations = operationsOf(plan, client);
      expect(operations.map(({ id }) => id)).toEqual(operations.map((_, i) => `${client}#${i + 1}`));
      for (const { id, f, input } of operations) {
        assert.equal(inputOf({ input }).value, f === "set" ? id.replace("#", ":") : undefined);
      }
    }
    const values = plan.operations.flatMap((operation) => inputOf(operation).value ?? []);
    expect(values.length).toBeGreaterThan(20);
    expect(new Set(values).size).toBe(values.length);
  });

  test("lists operations in time order, and ends them before the cluster must have recovered", () => {
    const times = plan.operations.map(({ atMs }) => atMs);
    expect(times).toEqual(times.toSorted((a, b) => a - b));
    const own = operationsOf(plan, "c1").map(({ atMs }) => atMs);
    expect(own.some((atMs) => atMs > plan.phases.healMs)).toBe(true);
    expect(own.every((atMs) => atMs < plan.phases.settleMs)).toBe(true);
  });

  test("reads every key through every machine at the end, one after the other", () => {
    const audit = plan.operations.filter(({ client }) => client.startsWith("audit-"));
    expect(audit).toHaveLength(9);
    expect(audit.slice(0, 4)).toEqual([
      { id: "audit-n1#1", client: "audit-n1", atMs: 15_000, f: "get", key: "k1" },
      { id: "audit-n2#1", client: "audit-n2", atMs: 15_050, f: "get", key: "k1" },
      { id: "audit-n3#1", client: "audit-n3", atMs: 15_100, f: "get", key: "k1" },
      { id: "audit-n1#2", client: "audit-n1", atMs: 15_150, f: "get", key: "k2" },
    ]);
    const manyKeys = draw(scenario({ workload: { keys: 500 } }));
    const last = manyKeys.operations.at(-1);
    expect((last?.atMs ?? Infinity) + manyKeys.deadlineMs).toBeLessThan(manyKeys.phases.endMs);
  });

  test("spreads the final reads of 1,000 keys over enough clients to space them 250 ms apart", () => {
    const manyKeys = draw(scenario({ workload: { keys: 1000 } }));
    const audit = manyKeys.operations.filter(({ client }) => client.startsWith("audit"));
    expect(new Set(audit.map(({ key, client }) => `${key} ${client.split("-")[1]}`)).size).toBe(3000);
    const machineOf = new Map(manyKeys.clients.map(({ id, machine }) => [id, machine]));
    const before = new Map<string, number>();
    for (const { client, atMs } of audit) {
      expect(machineOf.get(client)).toBe(client.split("-")[1]);
      expect(atMs - (before.get(client) ?? 0)).toBeGreaterThanOrEqual(250);
      before.set(client, atMs);
    }
  });

  test("spaces a client's operations by the configured gap", () => {
    const paced = draw(scenario({ workload: { gap: "100ms..200ms", bursts: 0, clients: 1 } }));
    const times = operationsOf(paced, "c1").map(({ atMs }) => atMs);
    const lastMs = times.at(-1) ?? 0;
    expect(lastMs).toBeGreaterThan(24 * 100);
    expect(lastMs).toBeLessThan(25 * 200);
  });

  test("gives a shorter deadline to the configured share of operations", () => {
    const deadlines = draw(scenario({ workload: { operations: 100, impatient: "20%" } })).operations.flatMap(
      ({ deadlineMs = null }) => (deadlineMs === null ? [] : [deadlineMs]),
    );
    expect(deadlines.length).toBeGreaterThan(40);
    expect(deadlines.length).toBeLessThan(120);
    expect(Math.min(...deadlines)).toBe(1);
    expect(Math.max(...deadlines)).toBeGreaterThan(100);
    expect(Math.max(...deadlines)).toBeLessThanOrEqual(1000);
  });

  test("has no operation before the workload's configured start time", () => {
    const late = draw(scenario({ workload: { begins: "2s" } }));
    const times = operationsOf(late, "c1").map(({ atMs }) => atMs);
    expect(times).toHaveLength(25);
    expect(Math.min(...times)).toBeGreaterThanOrEqual(2000);
    expect(Math.max(...times)).toBeLessThan(12_500);
  });

  test("starts about half of the membership changes just before a burst of operations", () => {
    const aimedShare = (bursts: string): number => {
      const of = scenario({ cluster: { spares: 1 }, workload: { bursts }, changes: [{ add: ["s1"] }] });
      const plans = Array.from({ length: 200 }, (_, seed) => draw(of, seed));
      const isAimed = ({ operations, changes: [change] = [] }: Plan): boolean =>
        operations.filter(({ atMs }) => atMs >= (change?.atMs ?? 0) && atMs <= (change?.atMs ?? 0) + 16)
          .length >= 4;
      return plans.filter(isAimed).length / plans.length;
    };
    expect(aimedShare("50%")).toBeGreaterThan(0.4);
    expect(aimedShare("0%")).toBeLessThan(0.1);
  });

  test("puts all clients' operations within 8 ms of each other when bursts is 100%", () => {
    const spreadMs = (bursts: string): number[] => {
      const drawn = draw(scenario({ workload: { bursts } }));
      return operationsOf(drawn, "c1").map((_, round) => {
        const times = drawn.operations.filter(({ id }) => /^c\d+#/.test(id) && id.endsWith(`#${round + 1}`));
        return (times.at(-1)?.atMs ?? 0) - (times[0]?.atMs ?? 0);
      });
    };
    expect(spreadMs("100%").every((ms) => ms <= 8)).toBe(true);
    expect(spreadMs("0%").some((ms) => ms <= 8)).toBe(false);
  });
});

test("randomly generated values are unique and no longer than the configured length", () => {
  const { operations } = draw(scenario({ workload: { valueLength: "1..50" } }));
  const values = operations.flatMap((operation) => inputOf(operation).value ?? []);
  expect(new Set(values).size).toBe(values.length);
  expect(values.every(({ length }) => length <= 50)).toBe(true);
  expect(values.some(({ length }) => length > 30)).toBe(true);
});

describe("randomly generated TTLs", () => {
  const ttl = { lasts: "200ms..2s", share: "80%", aimed: "100%" };

  test("are within their range, on sets only", () => {
    const drawn = draw(scenario({ workload: { operations: 100, ttl } }));
    const sets = drawn.operations.filter(({ f }) => f === "set");
    const lives = drawn.operations.flatMap((operation) => inputOf(operation).ttlMs ?? []);
    expect(lives.length / sets.length).toBeGreaterThan(0.7);
    expect(lives.length / sets.length).toBeLessThan(0.9);
    expect(Math.min(...lives)).toBeGreaterThanOrEqual(200);
    expect(Math.max(...lives)).toBeLessThanOrEqual(2000);
    expect(
      drawn.operations.every(({ f, input }) => f === "set" || inputOf({ input }).ttlMs === undefined),
    ).toBe(true);
  });

  test("expire close to other operations when the scenario asks for that", () => {
    const nearest = (aimed: string): number => {
      const drawn = draw(scenario({ workload: { operations: 100, bursts: "100%", ttl: { ...ttl, aimed } } }));
      const times = drawn.operations.map(({ atMs }) => atMs);
      const ends = drawn.operations.flatMap(({ atMs, input }) => {
        const { ttlMs } = inputOf({ input });
        return ttlMs === undefined ? [] : [atMs + ttlMs];
      });
      const near = ends.filter((endMs) => times.some((atMs) => Math.abs(atMs - endMs) <= 8));
      return near.length / ends.length;
    };
    expect(nearest("100%")).toBeGreaterThan(0.9);
    expect(nearest("0%")).toBeLessThan(0.4);
  });
});

describe("randomly generated faults", () => {
  test("happen as often and last as long as the scenario says, within their window", () => {
    const spec = { kind: "slow", count: "2..4", lasts: "300ms..1s", between: "2s..6s", factor: "10..20" };
    const counts = new Set<number>();
    for (let seed = 0; seed < 50; seed++) {
      const { faults } = draw(scenario({ faults: [spec] }), seed);
      counts.add(faults.length);
      for (const fault of faults) {
        assertOrder(fault.startMs, ">=", 2000);
        assertOrder(fault.endMs, "<=", 6000);
        assertOrder(fault.endMs - fault.startMs, ">", 299.99);
        assertOrder(fault.endMs - fault.startMs, "<", 1000.01);
      }
      assert.deepEqual(
        faults,
        faults.toSorted((a, b) => a.startMs - b.startMs),
      );
    }
    assert.deepEqual(counts, new Set([2, 3, 4]));
  });

  test("from several entries of one kind get independent start times", () => {
    const window = (between: string): object => ({ kind: "partition", count: 1, lasts: "1s", between });
    const { faults } = draw(scenario({ faults: [window("0s..3s"), window("3s..6s"), window("6s..9s")] }));
    expect(faults).toHaveLength(3);
    assert.equal(new Set(faults.map(({ startMs }) => startMs % 3000)).size, 3);
  });

  test("often begin during a burst of operations", () => {
    const startShare = (bursts: string): number => {
      const of = scenario({ workload: { bursts }, faults: [{ kind: "slow", count: 500, lasts: "500ms" }] });
      const { operations, faults } = draw(of);
      const isAmid = ({ startMs }: { startMs: number }): boolean =>
        operations.some(({ atMs }) => atMs <= startMs && atMs >= startMs - 8) &&
        operations.some(({ atMs }) => atMs >= startMs && atMs <= startMs + 8);
      return faults.filter(isAmid).length / faults.length;
    };
    assertOrder(startShare("30%"), ">", 0.25);
    assertOrder(startShare("0%"), "<", 0.1);
  });

  test("leave the configured catch-up time between crashes of different machines", () => {
    const { faults } = draw(scenario({ faults: crashes, budget: { catchUp: "3s" } }));
    assertOrder(faults.length, ">", 1);
    assertOrder(faults.length, "<", 20);
    for (const [i, fault] of faults.entries()) {
      const next = faults[i + 1];
      if (fault.kind !== "crash" || next?.kind !== "crash") continue;
      const pauseMs = next.startMs - fault.endMs;
      assertOrder(pauseMs, ">", next.machine === fault.machine ? 0 : 3000);
    }
  });

  test("do not crash a second machine while message loss delays the first one's catch-up", () => {
    const noisy = [...crashes, { kind: "loss", count: 1, share: 0.1, lasts: "10s" }];
    const { faults } = draw(scenario({ faults: noisy }));
    const machines = faults.flatMap((fault) => (fault.kind === "crash" ? [fault.machine] : []));
    expect(machines.length).toBeGreaterThan(0);
    expect(new Set(machines).size).toBe(1);
  });

  test("crash as many machines at once as the scenario allows to lose their data, and no more", () => {
    const together = (forgetting: number): number => {
      const of = scenario({
        cluster: { machines: 5, replication: 5 },
        budget: { forgetting },
        faults: [{ kind: "crash", count: 60, lasts: "500ms..1s" }],
      });
      const { faults } = draw(of);
      return Math.max(
        ...faults.map(
          ({ startMs }) => faults.filter((f) => f.startMs <= startMs && f.endMs >= startMs).length,
        ),
      );
    };
    expect(together(1)).toBe(1);
    expect(together(2)).toBe(2);
  });
});

describe("the rest of a randomly generated test plan stays the same after", () => {
  const base = scenario({
    faults: [{ kind: "partition" }, { kind: "slow" }, { kind: "reorder", share: "10%..50%" }],
  });
  const plan = draw(base);
  const without = (kind: string): Plan["faults"] => plan.faults.filter((fault) => fault.kind !== kind);

  test("removing a kind of fault", () => {
    const fewer = { ...base, faults: base.faults.filter(({ kind }) => kind !== "partition") };
    expect(draw(fewer).faults).toEqual(without("partition"));
    expect(draw(fewer).operations).toEqual(plan.operations);
  });

  test("adding one more fault of a kind", () => {
    const of = (count: number): Plan["faults"] =>
      draw(
        scenario({
          faults: [
            { kind: "slow", count },
            { kind: "partition", count: 2 },
          ],
        }),
      ).faults;
    expect(of(5)).toEqual(expect.arrayContaining(of(4)));
  });

  test("adding a client", () => {
    const more = draw({ ...base, workload: { ...base.workload, clients: 5 } });
    const others = more.operations.filter(({ client }) => client !== "c5");
    expect(others).toEqual(plan.operations);
    expect(more.faults).toEqual(plan.faults);
  });

  test("adding one operation per client, with a fixed gap", () => {
    const paced = (operations: number): Plan =>
      draw(scenario({ workload: { operations, gap: "100ms..300ms", ttl: { lasts: "1s", aimed: 0 } } }));
    const longer = new Set(paced(26).operations.map((operation) => JSON.stringify(operation)));
    for (const operation of paced(25).operations) expect(longer).toContain(JSON.stringify(operation));
  });

  test("removing one kind of operation from the workload", () => {
    const mix = { ...base.workload.mix, delete: 0 };
    const fewer = draw({ ...base, workload: { ...base.workload, mix } });
    for (const [i, before] of plan.operations.entries()) {
      if (before.f !== "delete") expect(fewer.operations[i]).toEqual(before);
      else expect(fewer.operations[i]).toMatchObject({ id: before.id, atMs: before.atMs, key: before.key });
    }
    expect(plan.operations.some(({ f }) => f === "delete")).toBe(true);
  });

  test("adding TTLs", () => {
    const ttl = { lasts: { min: 100, max: 200 }, share: 1, aimed: 0.5 };
    const expiring = draw({ ...base, workload: { ...base.workload, ttl } });
    const stripped = expiring.operations.map((operation) => {
      const { ttlMs: _ttlMs, ...others } = inputOf(operation);
      return { ...operation, ...(operation.input !== undefined && { input: others }) };
    });
    expect(stripped).toEqual(plan.operations);
  });

  test("adding a machine, except for the faults that move to it", () => {
    const spec = {
      faults: [
        { kind: "crash", count: 3 },
        { kind: "slow", count: 3 },
      ],
    };
    const three = draw(scenario({ ...spec, cluster: { machines: 3, replication: 3 } }));
    const four = draw(scenario({ ...spec, cluster: { machines: 4, replication: 3 } }));
    const own = ({ client }: { client: string }): boolean => !client.startsWith("audit-");
    expect(four.operations.filter(own)).toEqual(three.operations.filter(own));
    for (const fault of three.faults) {
      if (fault.kind !== "slow") continue;
      const { machine: _machine, ...rest } = fault;
      const same = four.faults.find(({ kind, startMs }) => kind === "slow" && startMs === fault.startMs);
      expect(same).toMatchObject(rest);
      expect(["n4", fault.machine]).toContain(same?.kind === "slow" ? same.machine : "");
    }
  });
});

test("generating a test plan throws for an unknown kind of fault", () => {
  const broken = {
    ...scenario(),
    faults: [{ kind: "quake", count: { min: 1, max: 1 }, lasts: { min: 1, max: 1 } }],
  };
  expect(() => draw(broken)).toThrow('no fault is called "quake"');
});

test.each([
  { share: "0.01%", min: 0.0001, max: 0.0001 },
  { share: "0.15%", min: 0.0015, max: 0.0015 },
  { share: "99.99%", min: 0.9999, max: 0.9999 },
  { share: "0%..0.04%", min: Number.MIN_VALUE, max: 0.0004 },
])("a message loss rate of $share is not rounded to thousandths", ({ share, min, max }) => {
  const [fault] = draw(scenario({ faults: [{ kind: "loss", count: 1, share }] })).faults;
  if (fault?.kind !== "loss") throw new Error("expected a loss");
  expect(fault.share).toBeGreaterThanOrEqual(min);
  expect(fault.share).toBeLessThanOrEqual(max);
});
