/** Checks what a node reports of its cluster: that it began one, is ready, or has other members. */
import type { CacheEvent } from "../../../src/index.ts";
import { changeOf } from "../../engine/contract/members.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { time } from "../../engine/text/time-text.ts";
import { majorityOf } from "../../../src/replication/membership/placement.ts";
import { isAtomicAcrossKeys } from "../adapter/atomic-policies.ts";
import { ask, type ClusterView, type SeenNode, standingOf } from "./cluster-view.ts";

const US = 1000;
/** Nodes look at each other now and then, and notice a little later that one is there. */
const NOTICED_MS = 500;

type Move = Extract<CacheEvent, { readonly type: "cache.membership.changed" }>;

/**
 * Nodes that have found each other remove a member only when it leaves, or has been away for long. Null if that is so, or if the
 * network may have hidden it. To keep transactions atomic, a new node may replace a member that went down without that wait.
 *
 * @param nowUs the time of the run
 */
export function removedTooEarly(
  { nodes, endedUs }: ClusterView,
  { members, previous }: Move,
  {
    changes = [],
    faults,
    policy,
    cluster,
    phases,
    progress,
  }: Pick<Plan, "changes" | "faults" | "policy" | "cluster" | "phases" | "progress">,
  nowUs: number,
  removeAfterMs: number,
): string | null {
  const sinceUs = nowUs - (removeAfterMs - NOTICED_MS) * US;
  const isHidden = faults.some(
    ({ kind, startMs, endMs }) => kind !== "crash" && startMs * US < nowUs && endMs * US > sinceUs,
  );
  if (previous === null || isHidden) return null;
  const leaving = new Set(changes.map(changeOf).flatMap(({ drain, remove }) => [...drain, ...remove]));
  const isReplacement =
    isAtomicAcrossKeys(policy) && [previous, members].every(({ length }) => length === cluster.replication);
  // The quorum phase repeats a fault of the plan. A node that stands by then replaces the member that is cut off.
  const mayBeCutOff =
    progress?.keepMs !== undefined &&
    nowUs > phases.healMs * US &&
    faults.some(({ kind }) => kind !== "crash");
  if (isReplacement && mayBeCutOff) return null;
  const removed = previous.find((name) => {
    if (members.includes(name) || leaving.has(name)) return false;
    // It may have restarted while the change was being decided.
    if (isReplacement && endedUs.has(name)) return false;
    return nodes.get(name)?.isUp === true || (endedUs.get(name) ?? 0) > sinceUs;
  });
  if (removed === undefined) return null;
  const ended = endedUs.get(removed);
  const state = nodes.get(removed)?.isUp === true ? "is up" : `was up until ${time(ended ?? 0)}`;
  return `${removed} was removed at ${time(nowUs)}, and ${state}; a member must be away for ${removeAfterMs} ms`;
}

/**
 * A node that joins a cluster is ready for requests once it has found a majority of the members. Null if that is possible: whoever
 * was down during its whole incarnation cannot have been found.
 *
 * @param begunUs when the incarnation of the node began, in microseconds of the run
 */
export function readyTooEarly(
  { nodes, endedUs }: Pick<ClusterView, "nodes" | "endedUs">,
  self: string,
  members: readonly string[],
  begunUs: number,
): string | null {
  const wasUp = (id: string): boolean =>
    id === self || nodes.get(id)?.isUp === true || (endedUs.get(id) ?? 0) >= begunUs;
  const down = members.filter((id) => !wasUp(id));
  if (members.length - down.length >= majorityOf(members.length)) return null;
  return `${self} says that it is ready for requests, though ${down.join(", ")} were down since it started`;
}

/** An operator stops a machine when its audit log says that it may go, so that must report what the node itself goes by. */
export function reportsOtherMembers(self: SeenNode, event: Move): string | null {
  const known = ask(self, ({ members }) => members?.())?.configuration;
  if (known === undefined) return null;
  const namesOf = (members: typeof known.members): string => members.map(({ id }) => id).join(", ");
  const said = [event.epoch, event.members.join(", "), event.previous?.join(", ") ?? null, event.isMember];
  const right = [
    known.epoch,
    namesOf(known.members),
    known.previous === null ? null : namesOf(known.previous),
    known.members.some(({ id }) => id === self.id),
  ];
  if (said.every((field, place) => field === right[place])) return null;
  return `the audit log of ${self.id} tells of the members ${JSON.stringify(said)}, and it goes by ${JSON.stringify(right)}`;
}

type Joined = Extract<CacheEvent, { readonly type: "cache.cluster.joined" }>;

/**
 * Nodes that find each other begin a cluster only while there is none: of two, one loses all that it has confirmed when they meet. Null
 * if no other node that is up belongs to a cluster.
 */
export function beginsAnother(
  { nodes }: Pick<ClusterView, "nodes">,
  self: Pick<SeenNode, "id">,
  { isFounder, members }: Joined,
): string | null {
  if (!isFounder) return null;
  const others = [...nodes.values()].filter(
    (node) => node.id !== self.id && node.isUp && standingOf(node) !== null,
  );
  if (others.length === 0) return null;
  const names = others.map(({ id }) => id).join(", ");
  return `${self.id} begins a cluster of ${members.join(", ")}, though there is one already, with ${names}`;
}
