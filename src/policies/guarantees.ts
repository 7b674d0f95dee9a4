import type { FaultBudget, Policy, PolicyPromise } from "./policy.ts";

/** Guarantees that do not depend on the consistency model. */
export const NODE_PROMISES: readonly PolicyPromise[] = [
  "single-flight",
  "loads-are-stored",
  "operations-end",
  "audit-complete",
  "statistics-add-up",
  "bounds",
  "no-leftovers",
];

export const REGISTER_PROMISES: readonly PolicyPromise[] = [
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
  ...NODE_PROMISES,
];

/**
 * The bounds of every policy that removes tombstones. With absolute TTLs, a tombstone's grace period ends by
 * the wall clock, so a clock that is far ahead may remove it while an older write is still in flight.
 */
export const tombstoneClockBounds: NonNullable<FaultBudget["clockBounds"]> = ({ timing, ttlMode }) => ({
  driftPpm: 200_000,
  ...(ttlMode === "absolute" && { extraSkewMs: timing.graceMs / 8 }),
});

/** The faults that a leaderless policy tolerates if it needs any majority of a key's replicas. */
export const MAJORITY_BUDGET: Policy["faultBudget"] = {
  summary:
    "any minority of a key's replicas down, cut off or catching up at a time, for any time; any loss, duplication, and " +
    "delay below an eighth of the tombstone grace period (7.5 min); with a write-ahead log, any " +
    "number of crashes at once, if the disks keep what they synced: a replica whose disk is lost or damaged is one " +
    "of the minority until it has caught up",
  lossMax: 0.15,
  clockBounds: tombstoneClockBounds,
  // No failover is needed, because any quorum can serve immediately.
  recoveryMs: () => 0,
  ownersLost: (replication) => Math.ceil(replication / 2) - 1,
};

export const STANDARD_FEATURES = {
  durability: ["memory", "journal"],
  ttlModes: ["absolute", "relative"],
  honoursDeadlines: true,
  hasFixedOwners: true,
  endsWithOperations: true,
  supportsFlush: true,
} satisfies Partial<Policy>;
