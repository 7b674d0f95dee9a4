import { countPolicyError } from "../base/observe/counting.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";

/** Counts an unexpected exception from a policy, and writes it to the audit log. The node keeps running. */
export function notePolicyError(
  { state, emit }: Pick<PolicyKit, "state" | "emit">,
  nodeId: string,
  thrown: unknown,
): void {
  const error = thrown instanceof Error ? `${thrown.name}: ${thrown.message}` : String(thrown);
  state.swap(countPolicyError);
  const event = { type: "cache.policy.error", operation: null, nodeId, error } as const;
  emit(Object.defineProperty(event, "cause", { value: thrown }));
}
