/**
 * What a proposer and the replicas of a key say to each other, as bodies of policy messages. What arrives is checked: null
 * stands for what no node of this policy says.
 */
import type { ReplicaAnswer } from "../../base/errors.ts";
import { formatVersion } from "../../base/version.ts";
import { isCount, isObject } from "../../replication/policy-bodies.ts";
import type { ReplyMessage } from "../../base/messages.ts";
import { lastChange } from "../../base/record-changes.ts";

/**
 * - `look`: what do you hold?
 * - `prepare`: the same, and vote for no ballot below the one in the body from now on.
 * - `accept`: vote for the record, whose version is its ballot. If there is a version in the body, the record ends when that would
 *   have: whoever holds it may know better when that is.
 */
export type AskKind = "look" | "prepare" | "accept";

export type PaxosReply =
  /** To a look, and to a prepare that is promised: with the record, if there is one. */
  | {
      readonly outcome: "holds";
      /** It has voted for the record, and not only been given a copy. */
      readonly isVoted: boolean;
      /** Where nothing is held: what had a ballot up to this counter was dropped, or nothing had, and nothing gets one any more. */
      readonly forgotten: number;
      /** It has no room for the key. */
      readonly isFull: boolean;
      /** It has no room for a larger record than the one that it holds. */
      readonly isShort?: boolean;
    }
  | {
      readonly outcome: "accepts";
      /** It has no room for a larger record than this one. */
      readonly isShort?: boolean;
    }
  | { readonly outcome: "full" }
  /** It has promised not to vote for this ballot; one above this counter may do. */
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

/** What a replica has said, as errors describe it. Null if it has promised a higher ballot. */
export function saidIn(reply: ReplyMessage): ReplicaAnswer["said"] {
  const answer = readAnswer(reply);
  if (answer?.outcome === "accepts") return "stored";
  if (answer?.outcome === "full") return "full";
  if (answer?.outcome !== "holds" || reply.type !== "policy-reply") return null;
  return { version: reply.record === null ? null : formatVersion(lastChange(reply.record)) };
}
