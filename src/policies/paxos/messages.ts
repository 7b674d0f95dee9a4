/**
 * The bodies of the messages between proposers and acceptors. Incoming bodies are validated, and read as null
 * if malformed.
 */
import type { ReplicaAnswer } from "../../base/errors.ts";
import { formatVersion } from "../../base/version.ts";
import { isCount, isObject } from "../../replication/policy-bodies.ts";
import type { ReplyMessage } from "../../base/messages.ts";
import { lastChange } from "../../base/record-changes.ts";

/**
 * - `look`: report the current record.
 * - `prepare`: report the current record, and promise to vote for no ballot below the one in the body.
 * - `accept`: vote for the record, whose version is its ballot. If the body has a version, the record keeps
 *   that version's expiry time, which the acceptor may know more precisely.
 */
export type PaxosRequestKind = "look" | "prepare" | "accept";

export type PaxosReply =
  /** The response to a `look` or a successful `prepare`. The message carries the record, if there is one. */
  | {
      readonly outcome: "holds";
      /** True if the acceptor voted for the record, and false if it only received a copy. */
      readonly isVoted: boolean;
      /**
       * Used if the acceptor has no record of the key. It may have purged records with version counters up to
       * this value, and it rejects all ballots up to this value.
       */
      readonly forgotten: number;
      /** The acceptor is too full to add the key. */
      readonly isFull: boolean;
      /** True if the acceptor has too little capacity left to replace its record with a larger one. */
      readonly isShort?: boolean;
    }
  | {
      readonly outcome: "accepts";
      /**
       * True if the acceptor has too little capacity left to replace the accepted record with a larger one.
       */
      readonly isShort?: boolean;
    }
  | { readonly outcome: "full" }
  /** The acceptor has promised a higher ballot. A ballot above `counter` may succeed. */
  | { readonly outcome: "refuses"; readonly counter: number };

export function readAnswer(reply: ReplyMessage | null): PaxosReply | null {
  if (reply?.type !== "policy-reply" || !isObject(reply.body)) return null;
  const { outcome, isVoted, forgotten, isFull, isShort, counter } = reply.body;
  if (outcome === "holds") {
    if (!isCount(forgotten)) return null;
    return {
      outcome,
      isVoted: isVoted === true,
      forgotten,
      isFull: isFull === true,
      isShort: isShort === true,
    };
  }
  if (outcome === "refuses") return isCount(counter) ? { outcome, counter } : null;
  if (outcome === "accepts") return { outcome, isShort: isShort === true };
  return outcome === "full" ? { outcome } : null;
}

/**
 * Summarizes a replica's response for error reports. Returns null if the replica has promised a higher
 * ballot.
 */
export function saidIn(reply: ReplyMessage): ReplicaAnswer["said"] {
  const answer = readAnswer(reply);
  if (answer?.outcome === "accepts") return "stored";
  if (answer?.outcome === "full") return "full";
  if (answer?.outcome !== "holds" || reply.type !== "policy-reply") return null;
  return { version: reply.record === null ? null : formatVersion(lastChange(reply.record)) };
}
