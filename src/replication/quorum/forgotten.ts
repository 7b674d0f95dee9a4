/**
 * When a replica has no record of a key, it reports the highest version counter that it has garbage collected
 * (see `tombstone-collection.ts`). The next write must use a higher counter, because another replica may
 * still hold the collected record.
 */
import type { Version } from "../../base/version.ts";
import type { QuorumCall } from "./quorum-call.ts";

/**
 * Returns the version that a replica reports for a key without a record, or null if it has garbage collected
 * nothing. `counter` is `Store.forgotten` in replies to reads. In replies to writers it is
 * `Store.forgottenEver`, so that their writes are ordered after every load that a reader has begun.
 */
export function forgottenVersion(counter: number, node: string, incarnation: number): Version | null {
  return counter === 0 ? null : { counter, node, incarnation };
}

/**
 * For a read that found no record, returns the highest version counter up to which every responding replica
 * has garbage collected records.
 */
export function forgottenBy(quorumCall: QuorumCall): number {
  return quorumCall.leastOf((reply) => (reply.type === "read-reply" ? (reply.version?.counter ?? 0) : 0));
}
