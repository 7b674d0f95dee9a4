import type { Atom } from "@phyxius/atom";
import { countRejectedFrame } from "../base/observe/counting.ts";
import type { CacheEvent } from "../base/observe/events.ts";
import type { CacheState } from "../base/state.ts";
import type { RpcOptions } from "../wire/transport/rpc.ts";

/** Counts rejected frames, and emits one event for each peer that shares no wire version with this node. */
export function createRejectedFrames(
  state: Atom<CacheState>,
  emit: (event: CacheEvent) => void,
): RpcOptions["onRejected"] {
  const reported = new Set<string>();
  return (nodeId, problem) => {
    state.swap((current) =>
      countRejectedFrame(current, typeof problem === "string" ? problem : problem.kind),
    );
    if (typeof problem === "string" || problem.kind !== "version") return;
    if (problem.isCurable || reported.has(nodeId)) return;
    reported.add(nodeId);
    emit({ type: "cache.node.incompatible", operation: null, nodeId, error: problem.message });
  };
}
