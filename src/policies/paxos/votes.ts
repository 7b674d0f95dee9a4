import type { CacheRecord } from "../../base/record.ts";
import { compareMaybeVersions } from "../../base/version.ts";
import type { ReplyMessage } from "../../base/messages.ts";
import { readAnswer } from "./messages.ts";

/** Whether the response is a vote for the record. For a null record, whether the replica holds nothing. */
export function isVoteFor(reply: ReplyMessage, record: CacheRecord | null): boolean {
  const answer = readAnswer(reply);
  if (reply.type !== "policy-reply" || answer?.outcome !== "holds") return false;
  if (record === null) return reply.record === null;
  return answer.isVoted && compareMaybeVersions(reply.record?.version ?? null, record.version) === 0;
}
