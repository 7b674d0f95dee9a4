import type { System } from "../../engine/contract/system.ts";
import { countEach } from "../../engine/kernel/collections.ts";
import { namesFrom } from "../../engine/plan/scenario/scenario-names.ts";
import { type Comparison, judged, measuredShare } from "./comparison.ts";
import { quietPlan } from "./quiet-plan.ts";

const KEYS = 20_000;
const NODES = [3, 10, 30];

/**
 * Checks rendezvous hashing. Each key is equally likely to belong to any of n nodes, so with K keys the
 * nodes' loads are multinomial, with a coefficient of variation of √((n-1)/K). A hash ring with V virtual
 * nodes would add about 1/√V. A node that joins n others takes 1/(n+1) of the keys.
 */
export function validatePlacement(system: System): Comparison[] {
  return NODES.flatMap((nodes) => {
    const before = replicasOf(system, nodes);
    const after = replicasOf(system, nodes + 1);
    const moved = before.filter((replica, key) => replica !== after[key]).length;
    const what = `share of the keys that move when a node joins ${nodes}`;
    const share = measuredShare(moved, KEYS);
    return [
      balance(nodes, before),
      judged({ table: "placement", what, published: 1 / (nodes + 1), ...share }),
    ];
  });
}

function balance(nodes: number, replicas: readonly string[]): Comparison {
  const counts = countEach(replicas);
  const mean = KEYS / nodes;
  const squares = namesFrom(nodes, "n").reduce((sum, node) => {
    const off = (counts.get(node) ?? 0) - mean;
    return sum + off * off;
  }, 0);
  const published = Math.sqrt((nodes - 1) / KEYS);
  const ours = Math.sqrt(squares / nodes) / mean;
  // The sum of squares has a chi-square distribution with n - 1 degrees of freedom. Allow its square root
  // four standard deviations around its mean.
  const spread = 4 * (ours / Math.sqrt(2 * (nodes - 1)));
  const interval = { low: Math.max(0, ours - spread), high: ours + spread };
  const what = `coefficient of variation of the load of ${nodes} nodes, ${KEYS} keys`;
  return judged({ table: "placement", what, published, ours, interval, by: "cache" });
}

function replicasOf(system: System, nodes: number): string[] {
  const plan = quietPlan(system, {
    policy: "quorum",
    cluster: { machines: namesFrom(nodes, "n"), replication: 1 },
  });
  return Array.from({ length: KEYS }, (_, key) => system.owners(`key-${key}`, plan)?.[0] ?? "");
}
