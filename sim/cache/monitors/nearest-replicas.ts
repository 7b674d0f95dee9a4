import type { NodeInfo } from "../../../src/base/state.ts";
import { ask, type SeenNode } from "./cluster-view.ts";

const STATUSES = ["healthy", "degraded", "unhealthy"] as const;

/** A read that asks only some of the replicas at first asks the healthiest, and of these the fastest. Null if it does. */
export function sparedTheNearest(
  self: SeenNode,
  asked: readonly string[],
  spared: readonly string[],
): string | null {
  const infoOf = (node: string): NodeInfo | null => ask(self, ({ peerOf }) => peerOf?.(node));
  for (const replica of asked) {
    const one = infoOf(replica);
    if (one === null) continue;
    const nearer = spared.find((other) => {
      const info = infoOf(other);
      return info !== null && isNearer(info, one);
    });
    if (nearer !== undefined) return `${self.id} asked ${replica}, which is ${one.status}, before ${nearer}`;
  }
  return null;
}

function isNearer(one: NodeInfo, other: NodeInfo): boolean {
  const ranks = STATUSES.indexOf(one.status) - STATUSES.indexOf(other.status);
  return ranks < 0 || (ranks === 0 && (one.avgLatencyMs ?? 0) < (other.avgLatencyMs ?? 0));
}
