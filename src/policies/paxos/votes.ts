/** What the answers of a key's replicas come to. */
import type { CacheRecord } from "../../base/record.ts";
import { compareMaybeVersions } from "../../base/version.ts";
import type { ReplyMessage } from "../../base/messages.ts";
import { readAnswer } from "./messages.ts";

/** Whether a replica has voted for the record, or holds nothing where that is null. */
export function isVoteFor(reply: ReplyMessage, record: CacheRecord | null): boolean {
  const answer = readAnswer(reply);
  if (reply.type !== "policy-reply" || answer?.outcome !== "holds") return false;
  if (record === null) return reply.record === null;
  return answer.isVoted && compareMaybeVersions(reply.record?.version ?? null, record.version) === 0;
}
