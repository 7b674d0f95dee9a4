import type { CacheRecord } from "../../base/record.ts";
import { compareVersions } from "../../base/version.ts";
import type { ReplyMessage } from "../../base/messages.ts";

/**
 * Returns the newest record among the responses to a read, even if deleted or expired. Null if there is none.
 */
export function newestRecord(replies: readonly (ReplyMessage | null)[]): CacheRecord | null {
  let newest: CacheRecord | null = null;
  for (const reply of replies) {
    if ((reply?.type !== "read-reply" && reply?.type !== "policy-reply") || reply.record === null) continue;
    const order = newest === null ? 1 : compareVersions(reply.record.version, newest.version);
    // If two replicas report the same version, prefer the one with a value, because the other has evicted it.
    if (order > 0 || (order === 0 && newest?.value === null)) newest = reply.record;
  }
  return newest;
}
