import { NEAR_STALE_MS } from "../adapter/cache-settings.ts";
import { ask, type ClusterView } from "./cluster-view.ts";

/** The tolerance for clock rounding. */
const TICK_MS = 0.01;

/**
 * Checks the safety invariant of leases: while a node may serve a near copy, every write quorum has a replica
 * whose lease covers that copy. A client sees a violation only if such a quorum then takes a write, no other
 * replica reports it, and the node reads the copy much later.
 *
 * @param acknowledgedBy how many of that many replicas hold a write when it is acknowledged
 */
export function unbackedCopy(
  { nodes }: ClusterView,
  key: string,
  acknowledgedBy: (replication: number) => number,
): string | null {
  for (const node of nodes.values()) {
    const { id, backing, clock, isUp } = node;
    const copy = isUp && backing !== null ? ask(node, ({ nearCopyOf }) => nearCopyOf?.(key)) : null;
    if (backing === null || copy === null || copy.untilMs <= clock.now().monoMs) continue;
    const replicas = ask(node, ({ members }) => members?.().ownersOf(key));
    if (replicas === null) continue;
    const leases = backing
      .confirmedMs(key)
      .filter((sentMs) => copy.untilMs <= sentMs + NEAR_STALE_MS + TICK_MS);
    // A replica needs no lease from itself.
    const otherCount = replicas.filter((name) => name !== id).length - leases.length;
    if (otherCount >= acknowledgedBy(replicas.length))
      return `${id} may serve its near copy of "${key}" without a lease from ${otherCount} of its ${replicas.length} replicas, which could acknowledge a write`;
  }
  return null;
}
