/**
 * Chain replication: a write passes through all replicas of its key, from the head to the tail, and a read
 * asks only one.
 *
 * R. van Renesse, F. Schneider, "Chain Replication for Supporting High Throughput and Availability" (OSDI
 * 2004); with `craq=1`, J. Terrace, M. Freedman, "Object Storage on CRAQ" (USENIX ATC 2009).
 *
 * A version is committed when every replica holds it or a newer one. So a replica whose own record is
 * committed has the newest committed one, and may serve it. `docs/decisions/0052-chain.md` says where this
 * differs from the papers.
 */
import { majorityOf } from "../replication/membership/placement.ts";
import { ChainCoordinator } from "./chain/coordinator.ts";
import { createLeases, EXPIRY_MS } from "./chain/leases.ts";
import { createProbes } from "./chain/probes.ts";
import { Replica } from "./chain/replica.ts";
import { createRequests } from "./chain/requests.ts";
import type { Policy } from "./policy.ts";
import { REGISTER_PROMISES, STANDARD_FEATURES, tombstoneClockBounds } from "./guarantees.ts";
import { REPLICAS_REACH } from "./reach.ts";
import { operationsOf } from "./coordinator.ts";

export const chain: Policy = {
  name: "chain",
  summary:
    "chain replication: writes pass through all replicas, and one answers a read; linearizable; writes wait until a " +
    "failed replica is back or removed",
  promises: REGISTER_PROMISES,
  parameters: [
    {
      name: "craq",
      summary: "1: every replica answers reads; 0: only the tail",
      min: 0,
      maxFor: () => 1,
      usualFor: () => 0,
    },
  ],
  faultBudget: {
    summary:
      "a key takes no writes while one of its replicas is down, cut off or catching up; nothing is lost while a majority " +
      "of them keeps its data; removing a member that is cut off needs monotonic clocks whose rates are right within 20 %",
    lossMax: 0.01,
    clockBounds: tombstoneClockBounds,
    // Recovery can take one retry interval: a replica that comes back has lost its lease, and its latest
    // lease request may just have failed.
    recoveryMs: ({ timing }) => timing.retryMs,
    // Reads need a lease, and a member that has accepted a membership change grants none until the change is
    // decided.
    waitsForUndecidedChange: true,
    ownersLost: () => 0,
  },
  reach: [...REPLICAS_REACH, "policy", "policy-reply", "no-vote", "deleted-read", "read-again"],
  background: ["expiry", "health", "statistics", "repair"],
  ...STANDARD_FEATURES,
  heapBytesPerKey: 160,
  // All replicas store each write, but only a majority is declared here. Locally cached copies and key
  // listings hold no read lease, so they must consult a majority instead of one replica.
  acknowledgedBy: majorityOf,
  create(kit) {
    const leases = createLeases(kit);
    const probes = createProbes(kit);
    const requests = createRequests(kit, probes);
    const replica = new Replica(kit, leases, requests.onEnd);
    return {
      ...operationsOf(new ChainCoordinator(kit, requests), kit.ttl),
      termLed: (key) => (kit.membership.ownersOf(key)[0] === kit.self ? kit.membership.epoch : null),
      leaseMs: EXPIRY_MS,
      mayCompleteChange: leases.haveOldEnded,
      answer(from, request) {
        if (request.type !== "policy") return null;
        leases.receive(from, request);
        probes.receive(from, request);
        return replica.answer(from, request);
      },
    };
  },
};
