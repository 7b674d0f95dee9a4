/**
 * A correct quorum register that uses only the public policy kit. It has its own messages, needs no repair,
 * and so never reads `kit.catchUp`.
 */
import { compareVersions, formatVersion } from "../../src/index.ts";
import type { CacheRecord, Operation, Policy, PolicyKit, PolicyNode } from "../../src/index.ts";

export const majority: Policy = {
  name: "./majority.ts",
  summary: "reads and writes a majority",
  promises: ["linearizable", "operations-end"],
  faultBudget: { summary: "network faults only", ownersLost: () => 0 },
  background: ["expiry", "health", "statistics"],
  durability: ["memory"],
  supports: { membershipChanges: false, diskLoss: false, clockFaults: false },
  honoursDeadlines: true,
  hasFixedOwners: true,
  create,
};

function create(kit: PolicyKit): PolicyNode {
  const { self, incarnation, store, ttl } = kit;
  let counter = 0;

  /**
   * Stores `record` on a majority of the replicas. If it is null, reads a majority and returns the newest
   * record.
   */
  async function ask(operation: Operation, record: CacheRecord | null) {
    const { key } = operation;
    const kind = record === null ? "peek" : "put";
    const gather = kit.gather(operation, {
      needed: Math.floor(kit.placement.ownersOf(key).length / 2) + 1,
      request: { type: "policy", incarnation, request: kit.rpc.nextRequest(), kind, key, record, body: null },
    });
    await gather.ended;
    const records = gather.replies.flatMap((reply) =>
      reply?.type === "policy-reply" ? (reply.record ?? []) : [],
    );
    return records.sort((a, b) => compareVersions(b.version, a.version))[0] ?? null;
  }

  async function write(operation: Operation, value: CacheRecord["value"], expireAtMs: number) {
    const newest = await ask(operation, null);
    counter = Math.max(counter, newest?.version.counter ?? 0) + 1;
    operation.mayHaveHappened = true;
    const version = { counter, node: self, incarnation };
    await ask(operation, { key: operation.key, version, value, expireAtMs, operation: operation.number });
  }

  return {
    set: (operation, value, ttlMs) => write(operation, value, ttl.endMs(operation, ttlMs)),
    delete: (operation) => write(operation, null, operation.startedMs),
    async get(operation) {
      const startedMs = ttl.nowMs();
      const newest = await ask(operation, null);
      if (newest === null) return null;
      await ask(operation, newest);
      if (newest.value === null || !ttl.isServable(newest, startedMs)) return null;
      return { value: newest.value, source: "remote", version: formatVersion(newest.version) };
    },
    answer(from, request) {
      if (request.type !== "policy") return null;
      const reply = kit.messages.answerLater(from, request);
      if (request.record === null) reply(null, store.get(request.key));
      else kit.keep(request.record, (end) => end === "kept" && reply(null));
      return null;
    },
  };
}
