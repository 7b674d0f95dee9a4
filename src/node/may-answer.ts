import type { Membership } from "../replication/membership/membership.ts";
import type { MayAnswer } from "../operations/quorum-retries.ts";
import type { CatchUpWatch } from "../replication/quorum/catch-up.ts";
import type { CacheState } from "../base/state.ts";

export function createMayAnswer(
  self: string,
  state: { readonly deref: () => CacheState },
  membership: Membership,
  catchUp: CatchUpWatch,
): MayAnswer {
  const isThere = (node: string): boolean => state.deref().nodes.get(node)?.isSuspected !== true;
  return (node, { kind, key }) => {
    if (node !== self) return isThere(node);
    if (!catchUp.mayVote(key)) return false;
    // This node can still respond to a write, because its own acknowledgement may be waiting for the disk.
    if (kind !== "get") return true;
    // A read can only be waiting for other replicas or, if there are none, for this node's vote to reach the
    // disk.
    const others = membership.ownersOf(key).filter((replica) => replica !== self);
    return others.length === 0 || others.some(isThere);
  };
}
