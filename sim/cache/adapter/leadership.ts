import type { Policy, PolicyNode } from "../../../src/policies/policy.ts";
import type { SystemNode } from "../../engine/contract/system-node.ts";

/**
 * Boots a node that can say which keys it leads.
 *
 * @param storedKey converts a key of the plan to the key that the policy sees
 */
export function withLeadership(
  policy: Policy,
  boot: (policy: Policy) => SystemNode,
  storedKey: (key: string) => string,
): SystemNode {
  let node: PolicyNode | undefined;
  return {
    ...boot({ ...policy, create: (kit) => (node = policy.create(kit)) }),
    termLed: (key) => node?.termLed?.(storedKey(key)) ?? null,
  };
}
