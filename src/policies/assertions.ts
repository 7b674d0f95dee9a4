/**
 * The assertions that several policies share. They stay on in production, and a failure stops the node (see
 * `FailStop`).
 *
 * So they concern only what this node has counted or issued itself. They never depend on the content of a
 * response, on a clock, or on the fault budget. Their cost depends only on the number of a key's replicas.
 */
import { IndeterminateError, UnavailableError } from "../base/errors.ts";
import { keyText } from "../base/key-names.ts";
import { rises } from "../base/version.ts";
import type { Operation, PendingOperation } from "../replication/operation.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";
import type { QuorumCall } from "../replication/quorum/quorum-call.ts";
import { hasQuorum } from "../replication/quorum/tally.ts";

/**
 * Asserts a condition during an operation. A failure also ends the operation, so that its client gets no
 * wrong result.
 */
export function assertDuring(
  kit: PolicyKit,
  operation: PendingOperation,
  condition: boolean,
  say: () => string,
): void {
  if (kit.failStop.holds(condition, say)) return;
  const problem = `this node has stopped, because ${say()}`;
  throw operation.mayHaveHappened ? new IndeterminateError(problem) : new UnavailableError(problem);
}

/**
 * Quorum intersection: a completed call went to the key's replicas, and `size` distinct ones have responded.
 * During a membership change, that holds for both the old and the new replicas.
 */
export function assertQuorum(kit: PolicyKit, operation: Operation, call: QuorumCall, size: number): void {
  const { request, targets, groups, replies } = call;
  if (!call.isComplete || !("key" in request || "record" in request)) return;
  const key = "key" in request ? request.key : request.record.key;
  // The membership may have changed since the call completed.
  const replicas =
    call.epoch === kit.membership.epoch ? kit.membership.quorumsOf(key) : { nodes: targets, groups };
  const hasRightTargets =
    groups.length === replicas.groups.length &&
    targets.length === replicas.nodes.length &&
    targets.every((node, index) => node === replicas.nodes[index]);
  const isQuorum = hasRightTargets && hasQuorum({ groups, replies, needed: size }, () => true);
  assertDuring(kit, operation, isQuorum, () => {
    const responded = targets.filter((_, index) => replies[index] !== null);
    return `[${responded.join(", ")}] counted as a quorum of ${keyText(key)}, which needs ${size} of [${replicas.nodes.join(", ")}]`;
  });
}

/** Asserts that a new version's or ballot's counter exceeds one that this node has issued or seen before. */
export function assertRises(
  kit: PolicyKit,
  operation: PendingOperation,
  counter: number,
  earlier: number,
): void {
  assertDuring(
    kit,
    operation,
    rises(counter, earlier),
    () => `the counter ${counter} was issued for ${keyText(operation.key)}, and does not exceed ${earlier}`,
  );
}
