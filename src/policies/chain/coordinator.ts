/** The coordinator side of `chain`: the operations on the node that a client calls. */
import { type CacheRecord, isNewer } from "../../base/record.ts";
import { isLarger } from "../../base/records/record-bytes.ts";
import { compareMaybeVersions, formatVersion, type Version } from "../../base/version.ts";
import type { Operation } from "../../replication/operation.ts";
import type { PolicyKit } from "../../replication/policy-kit.ts";
import { createRevisions } from "../../replication/quorum/revisions.ts";
import { isValue } from "../../storage/store/stored-value.ts";
import { buryByFill, tombstoneForMiss } from "../bury.ts";
import { noRoomError, requireFit } from "../capacity.ts";
import type { Found, PolicyNode } from "../policy.ts";
import { createTouches } from "../touches.ts";
import type { Held } from "./messages.ts";
import type { Choose, Requests } from "./requests.ts";

const tail: Choose = (chain) => chain.at(-1) as string;

export function createCoordinator(kit: PolicyKit, { ask, commit }: Requests): Omit<PolicyNode, "answer"> {
  const { self, incarnation, ttl, store, hooks } = kit;
  const isCraq = kit.parameters["craq"] === 1;
  const revisions = createRevisions(self, incarnation);
  let lastCounter = 0;

  /** Chooses this node if it can serve the read, and otherwise the replica with the lowest ping latency. */
  const nearest =
    (key: string): Choose =>
    (chain) => {
      if (chain.includes(self) && kit.catchUp.mayVote(key)) return self;
      const { nodes } = kit.state.deref();
      const distanceMs = (replica: string): number => {
        const node = nodes.get(replica);
        return node === undefined || node.isSuspected ? Infinity : (node.avgLatencyMs ?? Number.MAX_VALUE);
      };
      return chain.reduce((best, replica) => (distanceMs(replica) < distanceMs(best) ? replica : best));
    };

  /** Returns a record that was the newest committed one at some time during the call. */
  async function read(operation: Operation): Promise<CacheRecord | null> {
    const { key } = operation;
    let held = newestOf(await ask(operation, "get", isCraq ? nearest(key) : tail));
    if (isCraq && !held.isCommitted) {
      held = newestOf(await ask(operation, "get", tail));
      // Notify this node's replica of the commit, in case the tail's message was lost.
      if (held.isCommitted && held.record !== null)
        kit.messages.send(self, { kind: "commit", key, body: [formatVersion(held.record.version)] });
    }
    // A fill must be versioned below every later write, which any replica may number. So read all their counters.
    if (held.record === null && held.counter > 0 && operation.precedesLoad === true) {
      held = newestOf(await ask(operation, "get", "all"));
    }
    // The tail may not know that its record is committed, if it came by repair or the tail has restarted.
    if (held.record !== null && !held.isCommitted) await commit(operation, held.record);
    operation.seen = held.record?.version ?? null;
    if (held.record === null) operation.forgotten = held.counter;
    return held.record;
  }

  async function readLive(operation: Operation): Promise<(CacheRecord & { value: string }) | null> {
    for (;;) {
      const askedMs = ttl.nowMs();
      const record = await read(operation);
      if (record === null) return null;
      const tombstone = tombstoneForMiss(store, revisions, operation, record);
      if (tombstone !== null) await commit(operation, tombstone);
      const { value } = record;
      if (value !== null && ttl.isServable(record, ttl.nowMs())) return { ...record, value };
      hooks.sometimes(value === null ? "deleted-read" : "expired-read");
      if (!ttl.isServable(record, askedMs)) return null;
      // It expired while it was read, and may have been replaced before that.
      hooks.sometimes("read-again");
    }
  }

  /** Reads a replica's state, which includes every committed write. Rejects a value that does not fit, before anything is stored. */
  async function prepare(
    operation: Operation,
    kind: "get" | "version",
    value: string | null,
  ): Promise<Held[]> {
    const { key } = operation;
    requireFit(store, operation, value);
    const answers = await ask(operation, kind, nearest(key));
    const lacksRoom = ({ isFull, record }: Held): boolean =>
      isFull && (record === null || isLarger({ key, value }, record));
    if (value !== null && answers.some(lacksRoom)) throw noRoomError(operation);
    return answers;
  }

  function put(
    operation: Operation,
    version: Version,
    value: string | null,
    expireAtMs: number,
  ): Promise<void> {
    hooks.crashpoint("before-store");
    operation.mayHaveHappened = true;
    return commit(operation, { key: operation.key, version, value, expireAtMs, operation: operation.number });
  }

  async function write(operation: Operation, value: string | null, expireAtMs: number): Promise<void> {
    const answers = await prepare(operation, "version", value);
    lastCounter = Math.max(lastCounter, ...answers.map(({ counter }) => counter)) + 1;
    await put(operation, { counter: lastCounter, node: self, incarnation }, value, expireAtMs);
  }

  async function get(operation: Operation): Promise<Found | null> {
    const record = await readLive(operation);
    if (record === null) return null;
    const { key, value, version, expireAtMs } = record;
    const isHeldHere = compareMaybeVersions(store.get(key)?.version ?? null, version) === 0;
    return { value, source: isHeldHere ? "local" : "remote", version: formatVersion(version), expireAtMs };
  }

  async function fill(
    operation: Operation,
    value: string | null,
    ttlMs: number,
    seen: Version | null,
  ): Promise<boolean> {
    const { record, isCommitted } = newestOf(await prepare(operation, "get", value));
    const version = revisions.after(seen, value === null ? "burial" : "fill", operation.forgotten);
    if (record !== null && compareMaybeVersions(record.version, version) > 0) {
      if (!isCommitted) await commit(operation, record);
      return false;
    }
    await put(operation, version, value, ttl.endMs(operation, ttlMs));
    return true;
  }

  return {
    get,
    set: (operation, value, ttlMs) => write(operation, value, ttl.endMs(operation, ttlMs)),
    delete: (operation) => write(operation, null, operation.startedMs),
    fill,
    bury: buryByFill(get, fill),
    ...createTouches(ttl, async (operation, endOf) => {
      const record = await readLive(operation);
      if (record === null || !isValue(record.value)) return false;
      await put(operation, revisions.after(record.version, "touch"), record.value, endOf(record));
      return true;
    }),
  };
}

/** Picks the response with the newest record. If none has a record, picks the one with the lowest forgotten counter. */
function newestOf(answers: readonly Held[]): Held {
  return answers.reduce((best, each) => {
    if (best.record === null) return each.record !== null || each.counter < best.counter ? each : best;
    if (each.record === null || isNewer(best.record, each.record)) return best;
    return each.isCommitted || isNewer(each.record, best.record) ? each : best;
  });
}
