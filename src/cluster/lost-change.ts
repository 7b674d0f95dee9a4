/**
 * Notices a change of members that can never be completed. The new replicas of a key take over what a majority of the old ones
 * confirmed; when more of these have lost their memory since the change began than a key can spare, nobody can say any more what that
 * was, and no key is served. Only a new beginning helps: whoever runs, or has a journal, tells the others of the change.
 */
import { neededOf } from "../replication/quorum/catch-up.ts";
import type { MemberChangesOptions } from "./member-changes.ts";

/** Nodes that catch up count as empty until they have. */
const PATIENCE_MS = 15_000;

/** Call what it returns every now and then. */
export function createLostChange(options: MemberChangesOptions): () => void {
  const { clock, self, terms, cache, neighbours, onProblem } = options;
  // So many empty replicas of a key can catch up with its other replicas.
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
