/**
 * One register for each key, on whose changes its replicas decide by Paxos. No leader, and no log.
 *
 * L. Lamport, "The part-time parliament" (TOCS 1998); with a change in the place of a value: D. Rystsov, "CASPaxos: Replicated
 * State Machines without logs" (2018). What is special here, and why, is explained in `docs/decisions/0023-paxos.md`.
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
import { compareMaybeVersions } from "../base/version.ts";
import { majorityOf } from "../replication/membership/placement.ts";
import type { Operation, PendingOperation } from "../replication/operation.ts";
import { createAlone } from "./paxos/alone.ts";
import { createBallots } from "./paxos/ballots.ts";
import { ballotOf } from "../base/record-changes.ts";
import { readAnswer } from "./paxos/messages.ts";
import { PAXOS_PARTS, type PaxosParts } from "./paxos/parts.ts";
import { createChanges, foundIn } from "./register/changes.ts";
import { createPuts } from "./register/puts.ts";
import { createRegister } from "./paxos/register.ts";
import { createSharedReads } from "./paxos/shared-reads.ts";
import type { Found, Policy, PolicyNode } from "./policy.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";
import { MAJORITY_BUDGET, REGISTER_PROMISES, STANDARD_FEATURES } from "./guarantees.ts";
import { REPLICAS_REACH } from "./reach.ts";
import { requireFit } from "./capacity.ts";

export const paxos: Policy = {
  name: "paxos",
  summary:
    "one register per key, whose replicas agree on each change by Paxos; no leader; linearizable, " +
    "compare-and-set included, while a majority of the key's replicas is up",
  promises: REGISTER_PROMISES,
  faultBudget: MAJORITY_BUDGET,
  // The first ballot of a change may be too low. The answers say so, then the second one is prepared and accepted.
  roundTrips: { get: 1, set: 3, delete: 3, touch: 3, fill: 3, compareAndSet: 3, again: 1, help: 4 },
  reach: [
    ...REPLICAS_REACH,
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
  ...STANDARD_FEATURES,
  acknowledgedBy: majorityOf,
  create: (kit) => createPaxos(kit, PAXOS_PARTS),
};

/** The policy of these parts. */
export function createPaxos(kit: PolicyKit, parts: PaxosParts): PolicyNode {
  const { clock, hooks, membership, store, ttl } = kit;
  const ballots = createBallots(clock);
  const promises = parts.createPromises(store, sizeOf(hooks, "promisedKeys"), kit.votes, kit.failStop);
  const acceptor = parts.createAcceptor(kit, promises, ballots.note);
  const proposer = parts.createProposer(kit, ballots, promises.lowest);
  const register = createRegister(kit, proposer, promises.lowest, parts);
  const put = createPuts(register, hooks);
  const read = createSharedReads(clock, kit.timing.retryMs, (operation) => register.read(operation), hooks);
  const alone = createAlone(kit, ballots, promises, register.isFree, parts);
  membership.onMove(() => promises.dropAll());
  membership.onLeave((next) => {
    // The records that a fenced node discards stand for promises too.
    if (membership.mayBeFencedIn(next)) store.notePromised(store.observed().counterMax);
  });

  const { isLive, ending, updated, swapped, filled, touched, buried } = createChanges(ttl);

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

  return {
    get,
    set(operation, value, ttlMs) {
      // `put` joins writes that wait, and the register sees only the last one.
      requireFit(kit.store, operation, value);
      return put(operation, () => ending(operation, value, ttlMs));
    },
    // Also where there is nothing: what is being loaded must not come after it.
    delete: (operation) => put(operation, () => ({ value: null, expireAtMs: operation.startedMs })),
    fill: (operation, value, ttlMs, seen) =>
      register.change(operation, filled(operation, value, ttlMs, seen)),
    touch: (operation, ttlMs) => register.change(operation, touched(operation, ttlMs)),
    compareAndSet: (operation, expected, value, ttlMs) =>
      register.change(operation, swapped(operation, expected, value, ttlMs)),
    update: (operation, change) => register.change(operation, updated(operation, change)),
    bury: (operation, lost) => register.change(operation, buried(operation, lost)),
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
