/** The message bodies of `async-primary`. Incoming bodies are validated, and read as null if malformed. */
import { isCount, isObject, readWriteVersion } from "../../replication/policy-bodies.ts";
import type { Version } from "../../base/version.ts";
import type { PolicyReply, PolicyRequest } from "../../base/messages.ts";

const ASK_KINDS = ["get", "set", "delete", "swap", "fill", "touch"] as const;

export type AskKind = (typeof ASK_KINDS)[number];

/** A client's request, as forwarded to the primary. */
export interface Ask {
  readonly number: number;
  readonly oldestOpen: number;
  readonly attempt: number;
  /**
   * The incarnation of the primary that should execute the request. After a restart, the primary cannot know
   * whether it has executed the request already.
   */
  readonly life: number;
  /**
   * For a compare-and-set (`swap`) or for storing a loaded value (`fill`): the version that the key must
   * have, or null if it must be absent.
   */
  readonly expected: string | null;
  /** Whether the primary rejects a compare-and-set of a tagged value, so that the sender checks the tags. */
  readonly stopsAtTags: boolean;
}

export type PrimaryReply =
  /**
   * The request succeeded. For a write, `version` is the new version. A get returns the primary's record or,
   * if there is none, the highest version counter that the primary has garbage collected (`forgotten`).
   */
  | { readonly outcome: "done"; readonly version: string | null; readonly forgotten?: number }
  /** A conditional write did not find the expected version, or a TTL change found no value. */
  | { readonly outcome: "differs"; readonly version: string | null }
  | { readonly outcome: "full" }
  /** The write may have been executed already, but will not be executed from now on. */
  | { readonly outcome: "unknown" }
  /** A redirect: the responder does not lead the key, and `leader` should. */
  | { readonly outcome: "elsewhere"; readonly leader: string };

export type Following =
  | { readonly outcome: "follows" }
  | { readonly outcome: "full" }
  /** The replica knows of this higher epoch. */
  | { readonly outcome: "refuses"; readonly epoch: number };

export function isAsk(kind: string): kind is AskKind {
  return ASK_KINDS.some((known) => known === kind);
}

export function readAsk({ body }: PolicyRequest): Ask | null {
  if (!isObject(body)) return null;
  const { number, oldestOpen, attempt, life, expected } = body;
  if (!isCount(number) || !isCount(oldestOpen) || !isCount(attempt) || !isCount(life)) return null;
  if (expected !== null && typeof expected !== "string") return null;
  const stopsAtTags = body["stopsAtTags"] === true;
  return { number, oldestOpen: Math.min(oldestOpen, number), attempt, life, expected, stopsAtTags };
}

export function readAnswer({ body }: PolicyReply): PrimaryReply | null {
  if (!isObject(body)) return null;
  const { outcome, version, leader, forgotten } = body;
  if (outcome === "done" && version === null && isCount(forgotten)) return { outcome, version, forgotten };
  if (outcome === "done" || outcome === "differs") {
    return version === null || typeof version === "string" ? { outcome, version } : null;
  }
  if (outcome === "elsewhere") return typeof leader === "string" ? { outcome, leader } : null;
  return outcome === "full" || outcome === "unknown" ? { outcome } : null;
}

export function readFollowing({ body }: PolicyReply): Following | null {
  if (!isObject(body)) return null;
  const { outcome, epoch } = body;
  if (outcome === "refuses") return isCount(epoch) ? { outcome, epoch } : null;
  return outcome === "follows" || outcome === "full" ? { outcome } : null;
}

export function readEpoch({ body }: PolicyRequest): number | null {
  return isObject(body) && isCount(body["epoch"]) ? body["epoch"] : null;
}

/**
 * Reads the version from which the sending leader started its epoch. Null if there was none, or the field is
 * missing.
 */
export function readBase({ body }: PolicyRequest): Version | null {
  return isObject(body) ? readWriteVersion(body["base"]) : null;
}
