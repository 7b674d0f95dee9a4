/**
 * Caches with one bug each, at least one for each family of operations, and the traffic that provokes the
 * bug.
 */
import type { Sim } from "../../sim/cli/entries/index.ts";
import { type Policy, policyNamed, type PolicyNode } from "../../src/index.ts";
import { defined } from "../support/defined.ts";

type Node = ReturnType<Sim["node"]>;

export interface TestedCache {
  readonly name: string;
  /**
   * The functions that replace those of a correct node. Its source is copied into a policy file, so it cannot
   * use imports.
   */
  readonly plant: (node: Required<PolicyNode>) => Partial<PolicyNode>;
  /** Default: those of the correct policy. */
  readonly promises?: Policy["promises"];
  /** Matches the explanation of a failure, so that a failure for another reason does not count. */
  readonly symptom: RegExp;
  readonly workload: {
    readonly mix: Record<string, number>;
    readonly ttl?: object;
    readonly loads?: string;
    readonly operations?: number;
  };
  /** The argument of `orders --row`. That command rejects all operations but get, set and delete. */
  readonly row: string;
  /** Calls two nodes, and asserts nothing. */
  readonly script: (a: Node, b: Node, key: string, sim: Sim) => Promise<unknown>;
}

export function policyOf({ name, plant, promises }: TestedCache, baseName: string): Policy {
  const base = defined(policyNamed(baseName));
  return {
    ...base,
    name,
    promises: promises ?? base.promises,
    create(kit) {
      const node = base.create(kit);
      return { ...node, ...plant(node as Required<PolicyNode>) };
    },
  };
}

/** The same policy as a user's file. */
export function policyText({ name, plant, promises }: TestedCache, baseName: string): string {
  return `import { policyNamed } from "cache-sim";
const base = policyNamed("${baseName}");
const plant = ${String(plant)};
export const policy = {
  ...base,
  ...${JSON.stringify({ name, promises })},
  create(kit) {
    const node = base.create(kit);
    return { ...node, ...plant(node) };
  },
};
`;
}

export const NEVER_HITS: TestedCache = {
  name: "get-never-hits",
  plant: () => ({ get: async () => null }),
  promises: ["no-thin-air", "no-resurrection", "read-your-writes"],
  symptom: /No read ever\s+returned a value/,
  workload: { mix: { get: 3, set: 1 } },
  row: "set",
  script: (a, _b, key) => a.set(key, "a"),
};

/** Every run of their workloads shows these bugs. */
export const BROKEN_REGISTERS: readonly TestedCache[] = [
  NEVER_HITS,
  {
    name: "get-repeats-its-first-result",
    plant: (node) => {
      const first = new Map<string, Awaited<ReturnType<PolicyNode["get"]>>>();
      return {
        async get(operation) {
          if (!first.has(operation.key)) first.set(operation.key, await node.get(operation));
          return first.get(operation.key) ?? null;
        },
      };
    },
    symptom: /linearizable/,
    workload: { mix: { get: 1, set: 1 } },
    row: "get, set",
    async script(a, b, key) {
      for (const value of ["a", "b"]) {
        await a.set(key, value);
        await b.get(key);
      }
    },
  },
  {
    name: "set-does-not-overwrite",
    plant: (node) => ({
      set: async (operation, value, ttlMs) => void (await node.compareAndSet(operation, null, value, ttlMs)),
    }),
    symptom: /linearizable/,
    workload: { mix: { get: 1, set: 1 } },
    row: "set, set",
    script: (a, b, key) => a.set(key, "a").then(() => b.set(key, "b")),
  },
  {
    name: "delete-does-nothing",
    plant: () => ({ delete: async () => {} }),
    symptom: /linearizable/,
    workload: { mix: { get: 2, set: 1, delete: 2 }, operations: 20 },
    row: "set, delete",
    script: (a, b, key) => a.set(key, "a").then(() => b.delete(key)),
  },
];

/** The operations of `others` and `several` check their own results. */
const WRONG_RESULT = /linearizable|no-contradiction|no-unhandled-rejection/;

export const BROKEN_CACHES: readonly TestedCache[] = [
  ...BROKEN_REGISTERS,
  {
    name: "set-ignores-the-ttl",
    plant: (node) => ({ set: (operation, value) => node.set(operation, value, 3_600_000) }),
    symptom: /no-expired-hit|linearizable/,
    workload: { mix: { get: 2, set: 1 }, ttl: { lasts: "50ms..100ms", share: "100%" } },
    row: "set, expire",
    script: (a, _b, key, sim) => a.set(key, "a", 500).then(() => sim.sleep(2000)),
  },
  {
    name: "touch-does-nothing",
    plant: (node) => ({ touch: async (operation) => (await node.get(operation)) !== null }),
    symptom: /linearizable/,
    workload: { mix: { get: 8, set: 1, touch: 6 }, ttl: { lasts: "1s..2s", share: "100%" }, operations: 30 },
    row: "set, touch",
    async script(a, b, key, sim) {
      await a.set(key, "a", 5000);
      await b.touch(key, 600_000);
      await sim.sleep(10_000);
    },
  },
  {
    name: "compare-and-set-always-wins",
    plant: (node) => ({
      async compareAndSet(operation, expected, ...rest) {
        const swap = await node.compareAndSet(operation, expected, ...rest);
        return swap.isSet ? swap : node.compareAndSet(operation, swap.version, ...rest);
      },
    }),
    symptom: /linearizable/,
    workload: { mix: { get: 1, set: 1, compareAndSet: 3 } },
    row: "compareAndSet, compareAndSet",
    script: (a, b, key) => a.compareAndSet(key, null, "a").then(() => b.compareAndSet(key, null, "b")),
  },
  {
    name: "set-if-absent-always-wins",
    plant: (node) => ({
      async compareAndSet(operation, expected, ...rest) {
        const swap = await node.compareAndSet(operation, expected, ...rest);
        return swap.isSet || expected !== null ? swap : node.compareAndSet(operation, swap.version, ...rest);
      },
    }),
    symptom: /linearizable/,
    workload: { mix: { get: 1, set: 2, delete: 1, compareAndSet: 3 } },
    row: "compareAndSet, compareAndSet",
    script: (a, b, key) => a.compareAndSet(key, null, "a").then(() => b.compareAndSet(key, null, "b")),
  },
  {
    name: "compare-and-set-never-wins",
    plant: (node) => ({
      compareAndSet: (operation, expected, ...rest) => node.compareAndSet(operation, `${expected}0`, ...rest),
    }),
    symptom: /linearizable/,
    workload: { mix: { get: 3, set: 1, compareAndSet: 3 } },
    row: "set, compareAndSet",
    script: (a, _b, key) => a.compareAndSet(key, null, "a"),
  },
  {
    name: "increment-starts-from-zero",
    plant: (node) => ({
      update: (operation, change) => node.update(operation, (_value, ...rest) => change(null, ...rest)),
    }),
    symptom: /increments|linearizable/,
    workload: { mix: { change: 1 } },
    row: "increment, increment",
    script: (a, b, key) => a.increment(key).then(() => b.increment(key)),
  },
  {
    name: "load-overwrites-a-newer-write",
    plant: (node) => ({
      fill: (operation, value, ttlMs) => node.set(operation, value, ttlMs).then(() => true),
    }),
    symptom: WRONG_RESULT,
    workload: { mix: { get: 2, set: 2, delete: 3, getOrLoad: 3 }, loads: "200ms..400ms", operations: 30 },
    row: "getOrLoad, set",
    script: (a, b, key, sim) =>
      Promise.all([
        a.getOrLoad(key, () => sim.sleep(400).then(() => "old")),
        sim.sleep(200).then(() => b.set(key, "new")),
      ]),
  },
  {
    name: "lock-is-granted-twice",
    plant: (node) => ({
      update: (operation, change) =>
        node.update(operation, (value, ...rest) =>
          change(operation.key.startsWith("\0") ? null : value, ...rest),
        ),
    }),
    symptom: /exclusive-locks|wrong answer: the lock/,
    workload: { mix: { lock: 1 } },
    row: "lock, lock",
    async script(a, b, key) {
      for (const lock of [await a.lock(key), await b.lock(key)]) await lock?.release();
    },
  },
  {
    name: "delete-tag-does-nothing",
    plant: (node) => ({
      // See `tagKeyOf`.
      set: async (operation, ...rest) =>
        operation.key.startsWith("\0\u0001") ? undefined : node.set(operation, ...rest),
    }),
    symptom: WRONG_RESULT,
    workload: { mix: { several: 1 }, operations: 4 },
    row: "set, deleteTag",
    script: (a, b, key) => a.set(key, "a", 600_000, { tags: ["t"] }).then(() => b.deleteTag("t")),
  },
  {
    name: "clear-does-nothing",
    plant: (node) => ({
      // See `generationKeyOf`.
      set: async (operation, ...rest) =>
        operation.key.endsWith("\u0001") ? undefined : node.set(operation, ...rest),
    }),
    symptom: WRONG_RESULT,
    workload: { mix: { others: 1 } },
    row: "set, clear",
    script: (a, b, key) =>
      a
        .namespace("users")
        .set(key, "a")
        .then(() => b.namespace("users").clear()),
  },
];

/** The same traffic without the bug. */
export function repaired(cache: TestedCache): TestedCache {
  return { ...cache, name: `repaired-${cache.name}`, plant: () => ({}) };
}

/** The cluster and the traffic of a scenario without faults. */
export function scenarioFieldsOf({ workload }: TestedCache) {
  return {
    cluster: { machines: 3 },
    workload: { clients: 3, operations: 10, keys: 1, ...workload },
    phases: { safety: "4s", settle: "3s", audit: "3s" },
  };
}

export function scriptOf({ script }: TestedCache, key = "k"): (sim: Sim) => Promise<void> {
  return async (sim) => {
    await script(sim.node(defined(sim.nodes[0])), sim.node(defined(sim.nodes[1])), key, sim);
  };
}
