/**
 * Whether nodes do what they have said to each other under the policy `paxos`. Clients notice it only if certain things happen at
 * certain moments.
 */
import type { Policy } from "../../../src/policies/policy.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { watchReplica } from "./replica-watch.ts";
import { watchProposals } from "./proposal-watch.ts";
import { watchProposer } from "./proposer-watch.ts";
import { watchWaitingReads } from "./waiting-reads.ts";
import { onResult, type Report, wrapped } from "./watching.ts";

/** The same policy. Whoever breaks its word is notified of. */
export function keepingPromises(policy: Policy, plan: Pick<Plan, "faults">, report: Report): Policy {
  return wrapped(policy, (kit) => {
    const replica = watchReplica(kit, report);
    const proposer = watchProposer(kit, report);
    const proposals = watchProposals(kit, report);
    const reads = watchWaitingReads(kit, plan, report);
    const node = policy.create({
      ...kit,
      gather(operation, options) {
        reads.asked(operation.key);
        const call = proposer.gather(operation, options);
        proposals.asked(operation, call, options.granted);
        return call;
      },
      reply(to, reply) {
        replica.saidLater(to, reply);
        kit.reply(to, reply);
      },
    });
    kit.membership.onMove(replica.moved);
    const { compareAndSet, touch } = node;
    return {
      ...node,
      answer: (from, request) => replica.answer(from, request, () => node.answer(from, request)),
      get(operation) {
        reads.began(operation);
        return onResult(node.get(operation), (found) => {
          proposals.answered(operation);
          if (found === null) proposer.foundNothing(operation);
        });
      },
      ...(compareAndSet && {
        compareAndSet: (operation, ...change) =>
          onResult(compareAndSet(operation, ...change), ({ isSet }) => {
            proposals.answered(operation);
            if (!isSet) proposer.changedNothing(operation);
          }),
      }),
      ...(touch && {
        touch: (operation, ttlMs) =>
          onResult(touch(operation, ttlMs), (isTouched) => {
            proposals.answered(operation);
            if (!isTouched) proposer.changedNothing(operation);
          }),
      }),
    };
  });
}
