/**
 * One register for each key, on whose changes its owners decide by Paxos. No leader, and no log.
 *
 * L. Lamport, "The part-time parliament" (TOCS 1998); with a change in the place of a value: D. Rystsov, "CASPaxos: Replicated
 * State Machines without logs" (2018). What is special here, and why, is told in `docs/decisions/0023-paxos.md`.
 *
 * - set, delete, touch, compare-and-set and the storing of a loaded value are changes: functions of what is held. The first
 *   takes two round trips, and the next one of the same node, if nobody else came meanwhile, one.
 * - get asks a majority. If all of them have voted for the same record it was decided on, and that is all. Otherwise it helps the
 *   record to the votes that it lacks, and only if somebody has prepared another ballot does it take one of its own.
 *
 * Whether the time of a value is over is decided by the clock of whoever changes the key, when it does: what follows from that
 * is part of the change, and does not depend on other clocks any more. So who finds nothing, since a value has ended, first
 * has it deleted.
 */
import { sizeOf } from "../base/hooks.ts";
import type { CacheRecord } from "../base/record.ts";
import { isStale, isValue } from "../storage/store/stored-value.ts";
import { compareMaybeVersions, compareVersions, formatVersion, type Version } from "../base/version.ts";
import { majorityOf } from "../replication/membership/placement.ts";
import type { HitSource } from "../base/observe/events.ts";
import type { Operation, PendingOperation } from "../replication/operation.ts";
import { createAlone } from "./paxos/alone.ts";
import { createBallots } from "./paxos/ballots.ts";
import { ballotOf, lastChange, writeIn } from "../base/record-changes.ts";
import { readAnswer } from "./paxos/messages.ts";
import { PAXOS_PARTS, type PaxosParts } from "./paxos/parts.ts";
import { createPuts } from "./paxos/puts.ts";
import { createRegister, type Decide } from "./paxos/register.ts";
import { createSharedReads } from "./paxos/shared-reads.ts";
import type { ChangeValue, Found, Policy, PolicyNode, PolicySwap } from "./policy.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";
import { OWNERS_REACH } from "./reach.ts";
import { requireFit } from "./capacity.ts";

export const paxos: Policy = {
  name: "paxos",
  summary:
    "one register per key, whose replicas agree on each change by Paxos; no leader; linearizable, " +
    "compare-and-set included, while a majority of the key's replicas is up",
  promises: [
    "linearizable",
    "regular",
    "read-your-writes",
    "monotonic-reads",
    "monotonic-writes",
    "writes-follow-reads",
    "no-thin-air",
    "no-resurrection",
    "no-expired-hit",
    "acknowledged-writes-survive",
    "replicas-converge",
    "replication-factor",
    "single-flight",
    "loads-are-stored",
    "operations-end",
    "audit-complete",
    "statistics-add-up",
    "bounds",
    "no-leftovers",
  ],
  faultBudget: {
    summary:
      "any minority of a key's replicas down, cut off or catching up at a time, for any time; any loss, duplication, and " +
      "delay below an eighth of the tombstone grace period (7.5 min); with a write-ahead log, any " +
      "number of crashes at once, if the disks keep what they synced: a replica whose disk is lost or damaged is one " +
      "of the minority until it has caught up",
    lossMax: 0.15,
    ownersLost: (replication) => Math.ceil(replication / 2) - 1,
  },
  // The first ballot of a change may be too low. The answers say so, then the second one is prepared and accepted.
  roundTrips: { get: 1, set: 3, delete: 3, touch: 3, fill: 3, compareAndSet: 3, again: 1, help: 4 },
  reach: [
    ...OWNERS_REACH,
    "no-vote",
    "deleted-read",
    "read-again",
    "answers-differ",
    "outbid",
    "changed-already",
    "skip-counters",
    "write-back",
    "policy",
    "policy-reply",
  ],
  background: ["expiry", "health", "statistics", "repair"],
  durability: ["memory", "journal"],
  ttlModes: ["absolute", "relative"],
  honoursDeadlines: true,
  hasFixedOwners: true,
  endsWithOperations: true,
  supportsFlush: true,
  acknowledgedBy: majorityOf,
  create: (kit) => createPaxos(kit, PAXOS_PARTS),
};

type Content = Pick<CacheRecord, "value" | "expireAtMs">;

/** The policy of these parts. */
export function createPaxos(kit: PolicyKit, parts: PaxosParts): PolicyNode {
  const { clock, hooks, membership, store, ttl } = kit;
  const ballots = createBallots(clock);
  const promises = parts.createPromises(store, sizeOf(hooks, "promisedKeys"), kit.votes);
  const acceptor = parts.createAcceptor(kit, promises, ballots.note);
  const proposer = parts.createProposer(kit, ballots, promises.lowest);
  const register = createRegister(kit, proposer, promises.lowest, parts);
  const put = createPuts(register, hooks);
  const read = createSharedReads(clock, kit.timing.retryMs, (operation) => register.read(operation), hooks);
  const alone = createAlone(kit, ballots, promises, register.isFree, parts);
  membership.onMove(() => promises.dropAll());

  function isLive(record: CacheRecord | null): record is CacheRecord & { readonly value: string } {
    return record !== null && isValue(record.value) && ttl.isServable(record, ttl.nowMs());
  }

  async function get(operation: Operation): Promise<Found | null> {
    for (;;) {
      const held = store.get(operation.key)?.version ?? null;
      const { quorumCall, record } = await read(operation);
      operation.seen = record === null ? null : ballotOf(record);
      if (record === null) {
        operation.forgotten = quorumCall.leastOf((reply) => {
          const answer = readAnswer(reply);
          return answer?.outcome === "holds" ? answer.forgotten : 0;
        });
        return null;
      }
      if (record.value === null) {
        hooks.sometimes("deleted-read");
        return null;
      }
      // After the last wait: from here on the value is on its way to the client.
      if (ttl.isServable(record, ttl.nowMs())) {
        return foundIn(record, compareMaybeVersions(held, record.version) === 0 ? "local" : "remote");
      }
      // It has ended since it was read, and others must not take it for live any more.
      hooks.sometimes("read-again");
    }
  }

  function getAlone(operation: PendingOperation): Found | null | undefined {
    const record = alone.read(operation.key);
    if (record === undefined) return undefined;
    operation.seen = record === null ? null : ballotOf(record);
    if (record === null) operation.forgotten = promises.forgotten(operation.key);
    if (record === null || record.value === null || !ttl.isServable(record, ttl.nowMs())) return null;
    return foundIn(record, "local");
  }

  function updated<Result>(operation: PendingOperation, change: ChangeValue<Result>): Decide<Result> {
    return (held, { counter }) => {
      const there = isLive(held) && !isStale(held, ttl.remainingMs(held)) ? held : null;
      const leftMs = there === null ? 0 : ttl.remainingMs(there);
      const version = there === null ? null : lastChange(there);
      const { value, ttlMs, keepsEnd, result } = change(there?.value ?? null, counter, leftMs, version);
      if (value === undefined) return { next: null, result };
      if (value === null) return { next: { value, expireAtMs: operation.startedMs }, result };
      if (!keepsEnd || there === null) return { next: ending(operation, value, ttlMs), result };
      return { next: { value, expireAtMs: there.expireAtMs }, keepsEnd, result };
    };
  }

  /** Only when it is made, a write says when it ends: meanwhile the clock may have been set back. */
  function ending(operation: PendingOperation, value: string, ttlMs: number): Content {
    return { value, expireAtMs: ttl.endMs(operation, ttlMs) };
  }

  function swap(
    held: CacheRecord | null,
    expected: string | null,
    next: () => Content,
    version: Version,
  ): { readonly next: Content | null; readonly result: PolicySwap } {
    const there = isLive(held) ? held : null;
    const found = there === null ? null : formatVersion(lastChange(there));
    // Whoever has looked found nothing if the value is stale.
    const isNothing = there === null || isStale(there, ttl.remainingMs(there));
    if (found === expected || (expected === null && isNothing)) {
      return { next: next(), result: { isSet: true, version: formatVersion(version), value: null } };
    }
    const present = isNothing ? { version: null, value: null } : { version: found, value: there.value };
    return { next: null, result: { isSet: false, ...present } };
  }

  return {
    get,
    set(operation, value, ttlMs) {
      // `put` joins writes that wait, and the register sees only the last one.
      requireFit(kit.store, operation, value);
      return put(operation, () => ending(operation, value, ttlMs));
    },
    // Also where there is nothing: what is being loaded must not come after it.
    delete: (operation) => put(operation, () => ({ value: null, expireAtMs: operation.startedMs })),
    fill(operation, value, ttlMs, seen) {
      return register.change(operation, (held) => {
        const last = held === null ? null : lastChange(held);
        // A touch that came meanwhile has left the value that was met.
        const isMet = last === null || (seen !== null && compareVersions(writeIn(last), seen) <= 0);
        // An owner may still hold what the others had forgotten when they were asked.
        const isForgotten = seen === null && last !== null && last.counter <= operation.forgotten;
        if (!isMet && !isForgotten) return { next: null, result: false };
        return { next: ending(operation, value, ttlMs), result: true };
      });
    },
    touch(operation, ttlMs) {
      return register.change(operation, (held) => {
        if (!isLive(held)) return { next: null, result: false };
        const expireAtMs = Math.max(held.expireAtMs, ttl.endMs(operation, ttlMs));
        const keepsEnd = expireAtMs === held.expireAtMs;
        return { next: { value: held.value, expireAtMs }, keepsEnd, isTouch: true, result: true };
      });
    },
    compareAndSet(operation, expected, value, ttlMs) {
      const next = () => ending(operation, value, ttlMs);
      return register.change(operation, (held, version) => swap(held, expected, next, version));
    },
    update: (operation, change) => register.change(operation, updated(operation, change)),
    alone: {
      peek(key) {
        const record = alone.read(key) ?? null;
        return isLive(record) ? foundIn(record, "local") : null;
      },
      get: getAlone,
      set(operation, value, ttlMs) {
        const next = ending(operation, value, ttlMs);
        return alone.change(operation, () => ({ next, result: undefined })) !== undefined;
      },
      update: (operation, change) => alone.change(operation, updated(operation, change)),
    },
    answer: (from, request) => (request.type === "policy" ? acceptor(from, request) : null),
    promised: promises.highest,
  };
}

function foundIn(record: CacheRecord, source: HitSource): Found {
  const { version, expireAtMs } = record;
  const change = formatVersion(lastChange(record));
  return { value: record.value as string, source, version: change, heldAs: version, expireAtMs };
}
