import { policyNamed } from "../../../../src/policies/index.ts";
import type { Policy } from "../../../../src/policies/policy.ts";
import type { PolicyKit } from "../../../../src/replication/policy-kit.ts";

/** Returns a usual policy, and a list that gets the parts of each node that starts with it. */
export function withKits(name: string): [Policy, PolicyKit[]] {
  const usual = policyNamed(name) as Policy;
  const kits: PolicyKit[] = [];
  const create: Policy["create"] = (kit) => (kits.push(kit), usual.create(kit));
  // A report of what is wrong shows its name only.
  const policy = { ...usual, create, toJSON: () => name };
  return [policy, kits];
}
