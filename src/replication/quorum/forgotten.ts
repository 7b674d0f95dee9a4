/**
 * How far replicas have forgotten a key that they do not hold (see `tombstone-collection.ts`): what is written next must come after
 * that, since one of them may not have forgotten it yet.
 */
import type { Version } from "../../base/version.ts";
import type { QuorumCall } from "./quorum-call.ts";

/**
 * What a replica says of a key that it does not hold: a version as high as any that it has forgotten, or null. A reader hears
 * `Store.forgotten`, and a writer `Store.forgottenEver`: it must come after every load that a reader has begun.
 */
export function forgottenVersion(counter: number, node: string, incarnation: number): Version | null {
  return counter === 0 ? null : { counter, node, incarnation };
}

/** Where no replica that answered a read holds anything: the counter up to which each of them has forgotten. */
export function forgottenBy(quorumCall: QuorumCall): number {
  return quorumCall.leastOf((reply) => (reply.type === "read-reply" ? (reply.version?.counter ?? 0) : 0));
}
