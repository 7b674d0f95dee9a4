/**
 * A replication policy. These commands run it and report what breaks:
 *
 *     npx cache-sim run calm --policy ./my-policy.ts
 *     npx cache-sim run --policy ./my-policy.ts --time-budget 60s
 *
 * It stores each key only on its first replica, which orders the writes. It has two bugs for you to fix: a
 * key is lost with its owner, and a write that the network repeats happens twice. Take time only from
 * `kit.clock`, and reach other nodes only through the kit, as `kit.gather` does here. If the code uses Date,
 * Math.random or a timer, the run ends with the file and line.
 */
import { formatVersion, isLive, StoreFullError, UnavailableError } from "cache-sim";
import type { DataRequest, Operation, Policy, PolicyKit, PolicyNode, ReplyMessage } from "cache-sim";

export const policy: Policy = {
  name: "my-policy",
  summary: "each key only on its first replica",
  // The invariants that it must never break. `npx cache-sim list --full` shows all of them. Violations of
  // others are measurements.
  promises: ["no-expired-hit", "operations-end", "audit-complete", "statistics-add-up", "bounds"],
  faultBudget: { summary: "none: the only copy of a key is lost with its node", ownersLost: () => 0 },
  // Work that the cache does: removing expired records, pings, statistics. "repair" would make all replicas
  // of a key equal.
  background: ["expiry", "health", "statistics"],
  durability: ["memory"],
  // Set a feature to false to skip the scenarios that need it.
  supports: { membershipChanges: false, diskLoss: true, clockFaults: true },
  honoursDeadlines: true,
  // True if every owner that `kit.placement` names stores a copy of the key.
  hasFixedOwners: false,
  create,
};

/** Called once in each life of a node. A crash loses all variables. */
function create(kit: PolicyKit): PolicyNode {
  const { self, clock, incarnation, placement, rpc, store } = kit;

  /**
   * Asks one node, which may be this one. The request is repeated until there is an answer or the operation
   * ends.
   */
  async function ask(operation: Operation, request: DataRequest): Promise<ReplyMessage> {
    const [owner = self] = placement.ownersOf(operation.key);
    const gather = kit.gather(operation, { targets: [owner], needed: 1, request });
    const end = await gather.ended;
    const [reply] = gather.replies;
    if (end === "refused") throw new StoreFullError(`${owner} has no room for "${operation.key}"`);
    if (reply === null || reply === undefined)
      throw new UnavailableError(`${owner} did not answer`, gather.answers());
    return reply;
  }

  async function write(operation: Operation, value: string | null, expireAtMs: number): Promise<void> {
    const { key, number } = operation;
    // The owner sets the counter.
    const version = { counter: 0, node: self, incarnation };
    const record = { key, version, value, expireAtMs, operation: number };
    // From here on, a failed write may have happened.
    operation.mayHaveHappened = true;
    await ask(operation, { type: "store", incarnation, request: rpc.nextRequest(), record });
  }

  return {
    set: (operation, value, ttlMs) => write(operation, value, operation.startedMs + ttlMs),
    // A delete writes a tombstone, which prevents older copies from coming back.
    delete: (operation) => write(operation, null, operation.startedMs),
    async get(operation) {
      const { key } = operation;
      const reply = await ask(operation, {
        type: "read",
        incarnation,
        request: rpc.nextRequest(),
        key,
        wants: "record",
      });
      const record = reply.type === "read-reply" ? reply.record : null;
      // Check this after the last wait, because the value may have expired on its way. Allow for wrong
      // clocks.
      const wallMs = clock.now().wallMs + kit.clockSkewMs;
      if (record === null || record.value === null || !isLive(record, wallMs)) return null;
      const source = placement.ownersOf(key)[0] === self ? "local" : "remote";
      return { value: record.value, source, version: formatVersion(record.version) };
    },
    /** Answers another node or this one. Messages of your own have the type "policy". */
    answer(_from, asked) {
      const { request, incarnation: requester } = asked;
      const head = { incarnation, request, requester, known: kit.incarnations.restarted };
      if (asked.type === "store") {
        const { record } = asked;
        // The store keeps the highest version of each key, so a new one must be higher.
        const counter = (store.get(record.key)?.version.counter ?? 0) + 1;
        const isStored = store.apply({ ...record, version: { ...record.version, counter } });
        return { type: "store-reply", ...head, isStored };
      }
      if (asked.type !== "read") return null;
      const record = store.get(asked.key) ?? null;
      return { type: "read-reply", ...head, version: null, record, isFull: false };
    },
  };
}
