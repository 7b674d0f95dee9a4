import type { CacheEvent } from "../../../src/index.ts";
import { changeOf } from "../../engine/contract/members.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { time } from "../../engine/text/time-text.ts";
import type { ClusterView } from "./cluster-view.ts";

const US = 1000;
/** Nodes look at each other now and then, and notice a little later that one is there. */
const NOTICED_MS = 500;

type Move = Extract<CacheEvent, { readonly type: "cache.membership.changed" }>;

/**
 * Nodes that have found each other remove a member only when it leaves, or has been away for long. Null if that is so, or if the
 * network may have hidden it.
 *
 * @param nowUs the time of the run
 */
export function removedTooEarly(
  { nodes, endedUs }: ClusterView,
  { members, previous }: Move,
  { changes = [], faults }: Pick<Plan, "changes" | "faults">,
  nowUs: number,
  removeAfterMs: number,
): string | null {
  const sinceUs = nowUs - (removeAfterMs - NOTICED_MS) * US;
  const isHidden = faults.some(
    ({ kind, startMs, endMs }) => kind !== "crash" && startMs * US < nowUs && endMs * US > sinceUs,
  );
  if (previous === null || isHidden) return null;
  const leaving = new Set(changes.map(changeOf).flatMap(({ drain, remove }) => [...drain, ...remove]));
  const removed = previous.find((name) => {
    if (members.includes(name) || leaving.has(name)) return false;
    return nodes.get(name)?.isUp === true || (endedUs.get(name) ?? 0) > sinceUs;
  });
  if (removed === undefined) return null;
  const ended = endedUs.get(removed);
  const state = nodes.get(removed)?.isUp === true ? "is up" : `was up until ${time(ended ?? 0)}`;
  return `${removed} was removed at ${time(nowUs)}, and ${state}; a member must be away for ${removeAfterMs} ms`;
}
