/**
 * Transactions are atomic across keys only while every member stores every key. So in such a cluster, a new node takes the place of a
 * lost member in one change. Adding it first and removing the lost member later would split transactions in between.
 *
 * Replacing a member that was only restarting loses no data: it is an ordinary membership change, and that node joins again.
 */
import type { Neighbour } from "./neighbours.ts";

/** Earlier releases do not report their links. Beside them, the new node tries to reach a silent member for this long. */
const SILENCE_MS = 5000;

export type JoinStep =
  | { readonly kind: "grow" }
  | { readonly kind: "replace"; readonly member: string }
  | { readonly kind: "wait"; readonly reason: string };

/**
 * Decides how a node joins a cluster that has as many members as replicas. A member counts as lost only if no other member reaches it
 * either. Otherwise two nodes that cannot reach each other would replace each other in turn.
 *
 * @param linked the nodes to which the new node has a link
 * @param waitedMs how long the new node has been trying to join
 */
export function nextJoinStep(
  members: readonly string[],
  linked: ReadonlyMap<string, Neighbour>,
  waitedMs: number,
): JoinStep {
  const notices = members.flatMap((name) => linked.get(name)?.notice ?? []);
  const witnesses = notices.filter(({ stage }) => stage === "running");
  const isLost = (name: string): boolean =>
    !linked.has(name) &&
    witnesses.length > 0 &&
    witnesses.every(({ reached, gone }) =>
      Array.isArray(reached) ? !reached.includes(name) : gone.includes(name) || waitedMs >= SILENCE_MS,
    );
  const lost = members.find(isLost);
  if (lost !== undefined) return { kind: "replace", member: lost };
  for (const name of members) {
    const stage = linked.get(name)?.notice?.stage;
    if (stage === "leaving")
      return { kind: "wait", reason: `it replaces "${name}" once that member has handed off its data` };
    if (stage === undefined)
      return {
        kind: "wait",
        reason: `it cannot reach the member "${name}", and the other members do not report it as lost: check the network, or stop that member`,
      };
  }
  return { kind: "grow" };
}

export function growthWarning(members: readonly string[], replication: number): string {
  return (
    `the cluster grows to ${members.length} members (${members.join(", ")}) with replication ${replication}, so Redis transactions ` +
    "are no longer atomic across keys: MULTI and MSET are split by key, and scripts on several keys fail with CROSSSLOT. " +
    `To make them atomic again, stop nodes gracefully, one at a time, until the member count is ${replication}`
  );
}
