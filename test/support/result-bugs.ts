/** Bugs that change a result of the cache's API, each with a script that provokes it and asserts nothing. */
import type { Sim, SimulateOptions } from "../../sim/cli/entries/index.ts";
import { type Policy, policyNamed, type PolicyNode } from "../../src/index.ts";
import { tagKeyOf } from "../../src/base/key-names.ts";
import { isLockKey } from "../../src/base/lock-record.ts";
import { defined } from "./defined.ts";

interface ResultBug {
  readonly name: string;
  readonly cache?: SimulateOptions["cache"];
  /** The functions that replace those of a correct node. */
  readonly plant: (node: Required<PolicyNode>) => Partial<PolicyNode>;
  readonly script: (sim: Sim) => Promise<unknown>;
}

export function brokenPaxos(plant: ResultBug["plant"]): Policy {
  const paxos = defined(policyNamed("paxos"));
  return {
    ...paxos,
    name: "broken",
    create(kit) {
      const node = paxos.create(kit);
      return { ...node, ...plant(node as Required<PolicyNode>) };
    },
  };
}

export const RESULT_BUGS: readonly ResultBug[] = [
  {
    name: "compareAndSet rejects the current version",
    plant: (node) => ({
      compareAndSet: (operation, expected, ...rest) =>
        node.compareAndSet(operation, expected && `${expected}0`, ...rest),
    }),
    async script(sim) {
      await sim.node("n1").set("k", "a");
      await sim.node("n2").compareAndSet("k", (await sim.node("n2").read("k")).version, "b");
    },
  },
  {
    name: "increment starts again from zero",
    plant: (node) => ({
      update: (operation, change) =>
        node.update(operation, (value, ...rest) => change(value === "2" ? null : value, ...rest)),
    }),
    script: (sim) => Promise.all(sim.nodes.map((name) => sim.node(name).increment("k"))),
  },
  {
    name: "update renews the TTL that it should keep",
    plant: (node) => ({
      update: (operation, change) =>
        node.update(operation, (...found) => ({ ...change(...found), keepsEnd: false })),
    }),
    async script(sim) {
      await sim.node("n1").set("k", "a", 500);
      await sim.node("n2").update("k", () => "b");
      await sim.sleep(1000);
    },
  },
  {
    name: "a load undoes a delete",
    plant: (node) => ({
      fill: async (operation, value, ttlMs) =>
        (await node.compareAndSet(operation, null, value, ttlMs)).isSet,
    }),
    script: (sim) =>
      Promise.all([
        sim.node("n1").getOrLoad("k", () => sim.sleep(400).then(() => "old")),
        sim.sleep(200).then(() => sim.node("n2").delete("k")),
      ]),
  },
  {
    name: "a stale value is served after staleMs",
    plant: (node) => ({
      fill: (operation, value, ttlMs, seen) => node.fill(operation, value, 2 * ttlMs, seen),
    }),
    async script(sim) {
      await sim.node("n1").getOrLoad("k", () => "a", { ttlMs: 200, staleMs: 1000 });
      await sim.sleep(1800);
      await sim.node("n2").getOrLoad("k", () => "b");
    },
  },
  {
    name: "deleteTag does nothing",
    plant: (node) => ({
      set: async (operation, ...rest) =>
        operation.key === tagKeyOf("t") ? undefined : node.set(operation, ...rest),
    }),
    async script(sim) {
      await sim.node("n1").set("k", "untagged");
      await sim.node("n1").set("k", "tagged", 60_000, { tags: ["t"] });
      await sim.node("n2").deleteTag("t");
    },
  },
  {
    name: "only the first clear of a namespace works",
    plant(node) {
      const written = new Set<string>();
      return {
        async set(operation, ...rest) {
          if (!written.has(operation.key)) await node.set(operation, ...rest);
          written.add(operation.key);
        },
      };
    },
    async script(sim) {
      for (const value of ["a", "b"]) {
        await sim.node("n1").namespace("users").set("k", value);
        await sim.node("n2").namespace("users").clear();
      }
    },
  },
  {
    name: "a lock is granted while it is held",
    plant: (node) => ({
      update: (operation, change) =>
        node.update(operation, (value, ...rest) => change(isLockKey(operation.key) ? null : value, ...rest)),
    }),
    async script(sim) {
      const locks = [await sim.node("n1").lock("job"), await sim.node("n2").lock("job")];
      for (const lock of locks) await lock?.release();
    },
  },
  {
    name: "touch shortens a TTL",
    cache: { ttlJitter: 0.1 },
    plant: (node) => ({
      touch: (operation, ttlMs) =>
        node.update(operation, (value) => ({ value, ttlMs, keepsEnd: false, result: value !== null })),
    }),
    async script(sim) {
      await sim.node("n1").set("k", "a", 60_000);
      await sim.node("n2").touch("k", 30_000);
      await sim.node("n3").remainingMs("k");
    },
  },
  {
    name: "a batch loses a key while other keys are evicted",
    cache: { eviction: "lru", limits: { recordsMax: 3 } },
    plant: (node) => ({
      set: async (operation, ...rest) => (operation.key === "y" ? undefined : node.set(operation, ...rest)),
    }),
    async script(sim) {
      for (const key of "abcde") await sim.node("n1").set(key, 1);
      await sim.node("n1").setMany(Object.entries({ x: 1, y: 2 }));
      await sim.node("n2").getMany(["a", "x", "y"]);
    },
  },
];
