import type { Hooks } from "../base/hooks.ts";
import type { Policy, PolicyNode } from "./policy.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";
import { notePolicyError } from "./policy-errors.ts";

/**
 * A node outlives the bugs of its policy: a question that the policy throws at stays unanswered, as if it had been
 * lost, and is counted. (What it throws in an operation fails that operation: see `explainEnd`.)
 */
export function createGuarded(policy: Policy, kit: PolicyKit): PolicyNode {
  /** How a simulation ends the incarnation of a node inside its code; nobody may hold that up. */
  let death: unknown;
  const hooks: Hooks = {
    sizes: kit.hooks.sizes,
    holds: kit.hooks.holds,
    witness: kit.hooks.witness,
    committed: kit.hooks.committed,
    elected: kit.hooks.elected,
    maybe: (detour) => kit.hooks.maybe(detour),
    sometimes: (probe) => kit.hooks.sometimes(probe),
    crashpoint(point) {
      try {
        kit.hooks.crashpoint(point);
      } catch (error) {
        death = error;
        throw error;
      }
    },
  };
  const node = policy.create({ ...kit, hooks });
  return {
    ...node,
    answer(from, request) {
      try {
        return node.answer(from, request);
      } catch (error) {
        if (error === death) throw error;
        notePolicyError(kit, from, error);
        return null;
      }
    },
  };
}
