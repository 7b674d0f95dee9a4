/**
 * Forgotten counters for keys without a record (see `tombstone-collection.ts`). The next write must exceed that counter, because
 * another replica may still hold the forgotten record.
 */
import type { Version } from "../../base/version.ts";
import type { QuorumCall } from "./quorum-call.ts";

/**
 * Returns the version that a replica reports for a key without a record, or null if it has garbage collected nothing. Readers
 * receive `Store.forgotten`. Writers receive `Store.forgottenEver`, so that their writes sort after every load that a reader has
 * begun.
 */
export function forgottenVersion(counter: number, node: string, incarnation: number): Version | null {
  return counter === 0 ? null : { counter, node, incarnation };
}

/** For a read that found no record, returns the counter up to which every responding replica has forgotten records. */
export function forgottenBy(quorumCall: QuorumCall): number {
  return quorumCall.leastOf((reply) => (reply.type === "read-reply" ? (reply.version?.counter ?? 0) : 0));
}
