/**
 * Dynamo-style quorum replication: a key has N replicas, of which R serve a read and W acknowledge a write.
 *
 * G. DeCandia et al., "Dynamo: Amazon's Highly Available Key-value Store" (SOSP 2007). The conditions on R
 * and W come from D. Gifford, "Weighted voting for replicated data" (SOSP 1979):
 *
 * - R + W > N: a read quorum overlaps the quorum of every acknowledged write.
 * - 2 W > N: write quorums overlap too, so a write can order itself after every acknowledged one.
 *
 * Any node can coordinate, and an operation takes one round trip. A set goes to all replicas with a hybrid
 * logical clock timestamp, and succeeds after W acknowledgements. A get returns the newest of R responses and
 * repairs the others, including late ones. A delete writes a tombstone. Among concurrent writes, the highest
 * timestamp wins.
 *
 * With both conditions, reads are regular. Timestamps alone would not suffice: under clock skew, an
 * acknowledged write could sort before an earlier one and be lost. So a replica reports any newer record with
 * its acknowledgement, and the coordinator writes again with a higher timestamp.
 *
 * Reads are not linearizable: one read may see a write in progress, and the next may miss it. Nor do writes
 * follow reads: a write that was read while in progress may be repeated above what its reader then wrote.
 *
 * The coordinator keeps a hint for a replica that does not acknowledge, and delivers it later. Hints never
 * count towards W. Background repair fixes the rest. The notes in `abd.ts` on expired records, tombstones,
 * full replicas and membership apply too.
 */
import { majorityOf } from "../replication/membership/placement.ts";
import { HEDGE } from "../replication/quorum/hedging.ts";
import type { PolicyParameters } from "../base/policy-parameters.ts";
import type { Policy, PolicyPromise } from "./policy.ts";
import { createQuorum } from "./quorum-node.ts";
import { NODE_PROMISES, STANDARD_FEATURES, tombstoneClockBounds } from "./guarantees.ts";
import { QUORUM_REACH } from "./reach.ts";

/** Guarantees that hold for any R and W. */
const ALWAYS: readonly PolicyPromise[] = [
  "no-thin-air",
  "no-expired-hit",
  "replicas-converge",
  ...NODE_PROMISES,
];

export const quorum: Policy = {
  name: "quorum",
  summary:
    "Dynamo style: a write is acknowledged by W of N replicas, a read takes the newest of R; one round trip; hybrid " +
    "clock stamps, last writer wins; read repair, hints, anti-entropy",
  parameters: [
    {
      name: "read",
      summary: "R, how many replicas answer a read",
      min: 1,
      maxFor: (replication) => replication,
      usualFor: majorityOf,
    },
    {
      name: "write",
      summary: "W, how many replicas acknowledge a write",
      min: 1,
      maxFor: (replication) => replication,
      usualFor: majorityOf,
    },
    HEDGE,
  ],
  promises: [
    "regular",
    "read-your-writes",
    "monotonic-writes",
    "no-resurrection",
    "acknowledged-writes-survive",
    "replication-factor",
    ...ALWAYS,
  ],
  promisesOf(parameters, replication) {
    return hasQuorums(parameters, replication) ? quorum.promises : ALWAYS;
  },
  faultBudget: {
    summary:
      "N - max(R, W) of a key's replicas down, cut off or catching up at a time, for any time: R and W others must " +
      "answer; delays below an eighth of the tombstone grace period (7.5 min); memory may be lost by W - 1 at a time, which " +
      "is at least that many if R + W > N; clocks within their band; with a write-ahead log, any number of crashes at once, " +
      "if the disks keep what they synced",
    lossMax: 0.15,
    clockBounds: tombstoneClockBounds,
    // No failover is needed, because any quorum can serve immediately.
    recoveryMs: () => 0,
    replicasNeeded: (count, { read = majorityOf(count), write = majorityOf(count) }) => ({ read, write }),
    ownersLost: (replication, parameters = {}) => {
      const usual = majorityOf(replication);
      const { read = usual, write = usual } = parameters;
      return Math.min(replication - Math.max(read, write), write - 1);
    },
  },
  // How many peers a replica must copy from to catch up. A write that it has lost is on at least W - 1 of the
  // N - 1 other replicas, so any N - W + 1 of them include a copy.
  catchUpPeers: (replication, parameters) =>
    Math.min(replication - (parameters["write"] ?? majorityOf(replication)) + 1, replication - 1),
  // A new replica sees every write if it copies from all but W - 1 old replicas, and every new quorum must
  // include such a replica. At most R - 1 old replicas may be left out, or they could serve a read without
  // knowing of the change.
  handover(replication, parameters) {
    const majority = majorityOf(replication);
    const { read = majority, write = majority } = parameters;
    if (!hasQuorums(parameters, replication)) return { givers: majority, takers: majority };
    // By Gifford's conditions W is a majority, and no less than N - R + 1.
    return { givers: Math.max(majority, replication - read + 1), takers: write };
  },
  roundTrips: { get: 1, set: 1, delete: 1, touch: 2, fill: 1 },
  reach: [
    ...QUORUM_REACH,
    "overtaken",
    "read-again",
    "read-repaired",
    "stamp-ahead",
    "hint-kept",
    "hint-sent",
    "hint-taken",
  ],
  background: ["expiry", "health", "statistics", "repair", "hints"],
  ...STANDARD_FEATURES,
  acknowledgedBy: (replication, { write = majorityOf(replication) }) => write,
  create: createQuorum,
};

/**
 * Checks Gifford's quorum conditions, R + W > N and 2 W > N. The second also ensures that an acknowledged
 * write survives if a minority of replicas lose their data.
 */
function hasQuorums({ read = 1, write = 1 }: PolicyParameters, replication: number): boolean {
  return read + write > replication && 2 * write > replication;
}
