import { expect, test } from "vitest";
import { cacheSystem } from "../../../sim/cache/cache.ts";
import { invariants } from "../../../sim/cache/index.ts";
import type { Plan } from "../../../sim/engine/contract/plan.ts";
import type { Programs } from "../../../sim/engine/contract/programs.ts";
import { prepareRealRun } from "../../../sim/experiments/real/run-real.ts";

const plan: Plan = {
  format: "cache-sim/plan",
  version: 2,
  scenario: "some",
  seed: 1,
  system: "cache",
  policy: "paxos",
  cluster: { machines: ["n1", "n2", "n3"], replication: 3 },
  network: { latency: { kind: "constant", ms: 1 }, loss: 0, duplicate: 0, reorder: 0 },
  clients: [{ id: "c1", machine: "n1" }],
  deadlineMs: 1000,
  operations: [
    { id: "c1#1", client: "c1", atMs: 0, f: "set", key: "k1", input: { value: "a", ttlMs: 700.4 } },
    { id: "c1#2", client: "c1", atMs: 1, f: "getOrLoad", key: "k1", input: { value: "b", loadMs: 5 } },
    { id: "c1#3", client: "c1", atMs: 2, f: "delete", key: "k1" },
  ],
  faults: [
    { kind: "crash", startMs: 5, endMs: 9, machine: "n1" },
    { kind: "clock-jump", startMs: 5, endMs: 9, machine: "n2", jumpMs: 100 },
    { kind: "duplicate", startMs: 5, endMs: 9, share: 0.5 },
  ] as Plan["faults"],
  phases: { healMs: 10, settleMs: 20, endMs: 30 },
  invariants: [],
};

const noCrash = { kind: "crash", startMs: 5, endMs: 9, machine: "n1" } as const;
const when = { machine: "n1", number: 1, lastsMs: 2 };

const redis: Partial<Programs> = { start: () => ({ command: "redis-server", args: [], listens: {} }) };

const prepare = (given: Partial<Plan>, others?: Partial<Programs>) =>
  prepareRealRun({ ...plan, ...given }, { system: cacheSystem, invariants }, others);

test("a real run omits and lists the faults that processes cannot have, and keeps the rest", () => {
  const { plan: possible, leftOut, unchecked } = prepare({});
  expect(possible.faults.map(({ kind }) => kind)).toEqual(["crash"]);
  expect(possible.operations.map(({ f }) => f)).toEqual(["set", "getOrLoad", "delete"]);
  expect(possible.operations[0]?.input).toEqual({ value: "a", ttlMs: 700 });
  expect(leftOut).toEqual([
    "fault clock-jump (all processes share this computer's clock)",
    "fault duplicate (connections hide it)",
  ]);
  expect(unchecked).toContain("replicas-converge");
  expect(unchecked).not.toContain("linearizable");
});

test("a real run keeps in-process faults for the cache's server, and omits them for other programs", () => {
  const inside = {
    timing: { retryMs: 50 },
    changes: [{ atMs: 3, drain: ["n1"] }],
    operations: [],
    faults: [
      { ...noCrash, when: { ...when, sends: ["store-reply"] } },
      { ...noCrash, when: { ...when, reaches: ["caught-up"] } },
      { ...noCrash, kind: "crash-point", point: "before-store", hits: 1 },
      { ...noCrash, kind: "kill-process", process: "any" },
      { ...noCrash, kind: "slow-disk", factor: 2 },
      { ...noCrash, kind: "sync-failure", share: 1 },
    ],
  } satisfies Partial<Plan>;
  const own = prepare(inside);
  expect(own.plan.faults).toEqual(inside.faults.slice(0, 4));
  expect(own.plan).toMatchObject({ timing: inside.timing, changes: inside.changes });
  const unslowed = "faults slow-disk and sync-failure (this fault cannot be injected into a real disk)";
  expect(own.leftOut).toEqual([unslowed]);
  const others = prepare(inside, redis);
  expect(others.plan.faults).toEqual([]);
  expect(others.plan.changes).toBeUndefined();
  expect(prepare({}, redis).plan.operations.map(({ f }) => f)).toEqual(["set", "delete"]);
  expect(others.leftOut).toEqual([
    "faults at a step of the protocol",
    "faults crash-point and kill-process (it happens inside a program)",
    unslowed,
    "changes of the members",
    "the plan's timing",
  ]);
});

test("a real run ignores the plan's simulated transport and discovery settings", () => {
  const cluster = { ...plan.cluster, transport: "connections", discovery: true } as const;
  expect(prepare({ cluster }).plan.cluster).toEqual(plan.cluster);
});

test("a real run rejects a policy that the server does not have", () => {
  expect(() => prepare({ policy: "naive" })).toThrow('the server has no policy "naive"');
  expect(prepare({ policy: "quorum(r=1)" }).plan.policy).toBe("quorum(r=1)");
});
