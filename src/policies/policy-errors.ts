import type { Atom } from "@phyxius/atom";
import { countPolicyError } from "../base/observe/counting.ts";
import type { CacheEvent } from "../base/observe/events.ts";
import type { CacheState } from "../base/state.ts";

/** Counts an unexpected exception from a policy, and writes it to the audit log. The node keeps running. */
export function notePolicyError(
  { state, emit }: { readonly state: Atom<CacheState>; readonly emit: (event: CacheEvent) => void },
  nodeId: string,
  thrown: unknown,
): void {
  const error = thrown instanceof Error ? `${thrown.name}: ${thrown.message}` : String(thrown);
  state.swap(countPolicyError);
  emit({ type: "cache.policy.error", operation: null, nodeId, error });
}
