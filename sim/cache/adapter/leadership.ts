import type { Policy, PolicyNode } from "../../../src/policies/policy.ts";
import type { PolicyKit } from "../../../src/replication/policy-kit.ts";
import type { SystemNode } from "../../engine/contract/system-node.ts";

/**
 * Boots a node that can report which keys it leads. If the policy has no `termLed` method, the node reports
 * the term of its last election that was not for a specific group of keys.
 * @param storedKey converts a key of the plan to the key that the policy sees
 */
export function withLeadership(
  policy: Policy,
  boot: (policy: Policy) => SystemNode,
  storedKey: (key: string) => string,
): SystemNode {
  let node: PolicyNode | undefined;
  let electedTerm: number | null = null;
  function create(kit: PolicyKit): PolicyNode {
    const elected: PolicyKit["hooks"]["elected"] = (election) => {
      kit.hooks.elected?.(election);
      if ((election.group ?? "") === "") electedTerm = election.term;
    };
    return (node = policy.create({ ...kit, hooks: { ...kit.hooks, elected } }));
  }
  return {
    ...boot({ ...policy, create }),
    termLed: (key) => (node?.termLed === undefined ? electedTerm : (node.termLed(storedKey(key)) ?? null)),
  };
}
