/**
 * A policy with a bug: it repeats each delete 300 ms later with a new version, which erases any write in
 * between.
 */
import { createCacheSystem } from "../../sim/cache/cache.ts";
import { invariants } from "../../sim/cache/invariants/index.ts";
import { formatVersion, type Policy, type PolicyNode } from "../../src/index.ts";
import { cachePlan } from "./cache-plan.ts";

export const repeatedDeletePlan = cachePlan({
  policy: "repeating",
  network: { latency: { kind: "constant", ms: 0.01 }, loss: 0, duplicate: 0, reorder: 0 },
  operations: [
    { id: "c1#1", client: "c1", atMs: 100, f: "delete", key: "k" },
    { id: "c2#1", client: "c2", atMs: 200, f: "set", key: "k", input: { value: "a" } },
    { id: "c3#1", client: "c3", atMs: 600, f: "get", key: "k" },
  ],
  phases: { healMs: 700, settleMs: 700, endMs: 700 },
  invariants: ["linearizable"],
});

/** @param sendsToAll whether writes go to every node, instead of to the key's replicas */
export function repeatedDelete(overrides: Partial<PolicyNode> = {}, sendsToAll = false) {
  const policy: Policy = {
    name: "repeating",
    summary: "repeats deletes",
    promises: ["linearizable"],
    faultBudget: { summary: "none", ownersLost: () => 0 },
    background: [],
    durability: ["memory"],
    honoursDeadlines: true,
    hasFixedOwners: !sendsToAll,
    create({ self, incarnation, store, messages, placement, peers, timers, keep }) {
      const deleting = new Set<string>();
      function broadcast(kind: string, key: string, value: string | null, expireAtMs: number): void {
        const version = { counter: (store.get(key)?.version.counter ?? 0) + 1, node: self, incarnation };
        const record = { key, value, version, expireAtMs, operation: 1 };
        for (const to of sendsToAll ? [self, ...peers] : placement.ownersOf(key))
          messages.send(to, { kind, key, record });
      }
      return {
        set: async ({ key, startedMs }, value, ttlMs) => broadcast("write", key, value, startedMs + ttlMs),
        async delete({ key, startedMs }) {
          deleting.add(key);
          broadcast("write", key, null, startedMs);
          timers.after(300, () => broadcast("retry", key, null, startedMs));
          timers.after(350, () => deleting.delete(key));
        },
        async get({ key }) {
          const record = store.get(key);
          if (typeof record?.value !== "string") return null;
          return { value: record.value, source: "local", version: formatVersion(record.version) };
        },
        answer(_from, request) {
          if (request.type === "policy" && request.record !== null) keep(request.record, () => {});
          return null;
        },
        variables: () => ({ deleting }),
        ...overrides,
      };
    },
  };
  return { system: createCacheSystem([policy]), invariants };
}
