/**
 * Replicas by quorum, in the manner of Dynamo: N replicas of a key, of which R answer a read and W confirm a write.
 *
 * G. DeCandia et al., "Dynamo: Amazon's Highly Available Key-value Store" (SOSP 2007); the conditions on R and W are
 * those of D. Gifford, "Weighted voting for replicated data" (SOSP 1979):
 *
 * - R + W > N: a read asks a replica of every write that was acknowledged before;
 * - 2 W > N: so does a write, and so it can follow what was acknowledged before.
 *
 * Any node coordinates, and everything takes one round trip. A set is stored at all replicas under a stamp of a
 * hybrid logical clock and acknowledged when W have confirmed it; a get takes the newest of R answers and brings the
 * others up to it, late ones too; a delete is a set of a tombstone. Of concurrent writes the last stamp wins.
 *
 * With both conditions reads are regular. The stamp alone would not do: clocks differ, so a write may get a lower
 * stamp than one that was acknowledged before it, and be lost though it was acknowledged itself. A replica that
 * holds a newer record says so when it confirms. As write quorums overlap, the coordinator then hears of every
 * acknowledged write that its own would come before, and writes again, under a stamp above it.
 *
 * Reads are not linearizable: of two in turn the first may find a write that is under way, and the second miss it.
 * Nor do writes follow reads: one that was read while it was under way may go out again, above what its reader wrote.
 *
 * A replica that does not confirm leaves a hint with the coordinator, which hands it over later and never counts it.
 * What no read and no hint repairs, the background does. The gotchas of `abd` about expired records, tombstones,
 * full replicas and fixed membership hold here too.
 */
import { majorityOf } from "../replication/membership/placement.ts";
import { HEDGE } from "../replication/quorum/hedging.ts";
import type { PolicyParameters } from "../base/policy-parameters.ts";
import type { Policy, PolicyPromise } from "./policy.ts";
import { createQuorum } from "./quorum-node.ts";
import { NODE_PROMISES, STANDARD_FEATURES } from "./guarantees.ts";
import { QUORUM_REACH } from "./reach.ts";

/** What holds whatever R and W are. */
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
    // Any quorum serves at once.
    recoveryMs: () => 0,
    ownersLost: (replication, parameters = {}) => {
      const usual = majorityOf(replication);
      const { read = usual, write = usual } = parameters;
      return Math.min(replication - Math.max(read, write), write - 1);
    },
  },
  // A write quorum without the replica itself leaves W - 1 others: all but N - W of them must be asked, and one more.
  catchUpPeers: (replication, parameters) =>
    Math.min(replication - (parameters["write"] ?? majorityOf(replication)) + 1, replication - 1),
  // A new replica meets every write if it asks all but W - 1 of the old ones, and R or W of the new ones meet one that has.
  // R old ones that know of no change could go on to answer a read by themselves, so no more than R - 1 may be left out.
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

/** Gifford's conditions. The second also puts every acknowledged write beyond what a minority may forget. */
function hasQuorums({ read = 1, write = 1 }: PolicyParameters, replication: number): boolean {
  return read + write > replication && 2 * write > replication;
}
