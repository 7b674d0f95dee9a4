/** The message type codes, which are the first byte after the header. */
import type { Message } from "../base/messages.ts";

/** These codes are part of the wire format, so never renumber them. 8 and 9 are retired. */
export const TYPE_BYTES = {
  read: 1,
  "read-reply": 2,
  store: 3,
  "store-reply": 4,
  erase: 5,
  ping: 6,
  pong: 7,
  pull: 10,
  "pull-reply": 11,
  inform: 16,
  vote: 17,
  "vote-reply": 18,
  "take-over": 19,
  configuration: 20,
  watch: 40,
  "watch-reply": 41,
  renew: 42,
  "renew-reply": 43,
  invalidate: 44,
  tree: 12,
  "tree-reply": 13,
  fetch: 14,
  settle: 23,
  "settle-reply": 24,
  forget: 25,
  policy: 21,
  "policy-reply": 22,
} as const satisfies Record<Message["type"], number>;
