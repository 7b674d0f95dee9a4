import type { CacheRecord } from "../../base/record.ts";
import type { Message } from "../../base/messages.ts";

export interface Restating {
  /** Converts an expiry time to the receiver's clock. The result may be early, but never late. */
  readonly deadline: (deadlineMs: number) => number;
  /**
   * Converts a duration on the sender's clock to the receiver's clock. The result may be too short, but never
   * too long.
   */
  readonly span: (spanMs: number) => number;
}

/**
 * Converts every expiry time in the message to the receiver's clock. A message without any is returned
 * unchanged.
 */
export function restate(message: Message, times: Restating): Message {
  switch (message.type) {
    case "store":
      return { ...message, record: restated(message.record, times) };
    case "read-reply":
    case "policy":
    case "policy-reply": {
      const { record } = message;
      if (message.type === "policy" && message.records !== undefined) {
        const records = message.records.map((each) => restated(each, times));
        return { ...message, record: record && restated(record, times), records };
      }
      return record === null ? message : { ...message, record: restated(record, times) };
    }
    case "pull-reply":
    case "settle":
      return { ...message, records: message.records.map((record) => restated(record, times)) };
    case "watch-reply": {
      const { remainingMs } = message;
      return remainingMs === null ? message : { ...message, remainingMs: times.span(remainingMs) };
    }
    case "read":
    case "store-reply":
    case "erase":
    case "ping":
    case "pong":
    case "pull":
    case "inform":
    case "vote":
    case "vote-reply":
    case "take-over":
    case "configuration":
    case "watch":
    case "renew":
    case "renew-reply":
    case "invalidate":
    case "tree":
    case "tree-reply":
    case "fetch":
    case "settle-reply":
    case "forget":
      return message;
  }
}

function restated(record: CacheRecord, { deadline }: Restating): CacheRecord {
  return { ...record, expireAtMs: deadline(record.expireAtMs) };
}
