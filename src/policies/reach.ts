import type { Crashpoint, Detour, Probe } from "../base/hooks.ts";
import type { Message } from "../base/messages.ts";

type HealthChange = (typeof HEALTH_CHANGES)[number];

/** The health transitions that a node can observe in its peers. */
export const HEALTH_CHANGES = [
  "health healthy>degraded",
  "health degraded>unhealthy",
  "health unhealthy>degraded",
  "health degraded>healthy",
] as const;

/** A coverage point: a hook in the cache's code, a message type, or a health transition. */
export type Reach = Probe | Detour | Crashpoint | Message["type"] | HealthChange;

/** Prerequisites of some coverage points, such as membership changes, TTLs, or a nonzero policy parameter. */
export const REACH_NEEDS: Readonly<Partial<Record<Reach, string>>> = {
  "moved-on": "changes",
  "refused-vote": "changes",
  "change-waits": "changes",
  "finished-change": "changes",
  "took-over-part": "changes",
  "led-by-right": "changes",
  "after-vote": "changes",
  "after-decision": "changes",
  inform: "changes",
  vote: "changes",
  "vote-reply": "changes",
  "take-over": "changes",
  configuration: "changes",
  "expired-read": "ttl",
  "read-again": "ttl",
  hedged: "hedge",
  settle: "grace",
  "settle-reply": "grace",
  forget: "grace",
  "forgotten-together": "grace",
  "forgotten-early": "room",
  fenced: "room",
  "settled-late": "grace",
};

/** Coverage points common to all policies with fixed replicas: repair, catch-up and membership changes. */
export const REPLICAS_REACH: readonly Reach[] = [
  "asked-again",
  "outdated-answer",
  "outdated-quorum",
  "began-blank",
  "caught-up",
  "replicas-repaired",
  "differences-found",
  "several-pages",
  "moved-on",
  "refused-vote",
  "change-waits",
  "finished-change",
  "write-unclear",
  "expired-read",
  "skip-own-vote",
  "send-twice",
  "skip-repair",
  "short-pages",
  "short-lists",
  "before-store",
  "after-own-store",
  "before-confirm",
  "before-acknowledge",
  "after-vote",
  "after-decision",
  "between-pages",
  "ping",
  "pong",
  "pull",
  "pull-reply",
  "tree",
  "tree-reply",
  "fetch",
  "settle",
  "settle-reply",
  "forget",
  "forgotten-together",
  "forgotten-early",
  "fenced",
  "settled-late",
  "inform",
  "vote",
  "vote-reply",
  "take-over",
  "configuration",
  ...HEALTH_CHANGES,
];

/** Coverage points of the policies that read and store records with quorum calls. */
export const QUORUM_REACH: readonly Reach[] = [
  ...REPLICAS_REACH,
  "no-vote",
  "hedged",
  "deleted-read",
  "read",
  "read-reply",
  "store",
  "store-reply",
];
