/**
 * Detects a membership change that can never complete. A key's new replicas copy what a majority of its old
 * replicas confirmed. If too many old replicas have lost their memory since the change began, that state is
 * unknown, and no key can be served. The only remedy is to restart the whole cluster empty, because any
 * running node or write-ahead log would spread the unfinished change again.
 */
import { neededOf } from "../replication/quorum/catch-up.ts";
import type { MemberChangesOptions } from "./member-changes.ts";

/**
 * How long the condition must last before it is reported, because nodes that are still catching up also count
 * as empty.
 */
const PATIENCE_MS = 15_000;

/** Creates a check that must be called periodically. */
export function createLostChange(options: MemberChangesOptions): () => void {
  const { clock, self, terms, cache, neighbours, onProblem } = options;
  // How many of a key's replicas may be empty while they can still catch up from the remaining ones.
  const spare = terms.replication - neededOf(terms.replication);
  let sinceMs: number | null = null;

  function emptyMembers(): readonly string[] {
    const linked = neighbours.linked();
    return (cache.members().previous ?? []).flatMap(({ id }) => {
      const hasCaughtUp =
        id === self.name ? cache.getStateSnapshot().catchUp.isDone : linked.get(id)?.notice?.hasCaughtUp;
      return hasCaughtUp === false ? [id] : [];
    });
  }

  return () => {
    const empty = emptyMembers();
    const { monoMs } = clock.now();
    if (empty.length <= spare) sinceMs = null;
    else sinceMs ??= monoMs;
    if (sinceMs === null || monoMs - sinceMs < PATIENCE_MS) return;
    const message =
      `the members can neither change nor answer, since ${empty.join(", ")} lost their memory during a change: stop all ` +
      "nodes, delete their journals if they have any, and only then start them again; the cluster begins empty";
    onProblem({ code: "lost-memory", address: null, message });
  };
}
