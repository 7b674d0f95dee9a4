import { countDiscard } from "../base/observe/counting.ts";
import type { Discard } from "../base/observe/statistics.ts";
import type { PolicyKit } from "../replication/policy-kit.ts";

/** Reports, in the statistics and as an event, that this node has dropped data that no client deleted. */
export function reportDiscard({ state, emit }: Pick<PolicyKit, "state" | "emit">, discard: Discard): void {
  state.swap((current) => countDiscard(current, discard));
  emit({ type: "cache.data.discarded", operation: null, ...discard });
}
