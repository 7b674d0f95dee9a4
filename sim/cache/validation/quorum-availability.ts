import type { Plan } from "../../engine/contract/plan.ts";
import { run } from "../../engine/run/run.ts";
import type { System } from "../../engine/contract/system.ts";
import { namesFrom } from "../../engine/plan/scenario/scenario-names.ts";
import { overlapShare } from "../../experiments/study/yearly.ts";
import { type Comparison, judged } from "./comparison.ts";
import { quietPlan } from "./quiet-plan.ts";

/** By cluster size, the probability that no majority is available if each node fails with probability 1%. */
const PUBLISHED: readonly (readonly [nodes: number, unavailable: number])[] = [
  [3, 2.98e-4],
  [4, 5.92e-4],
  [5, 9.85e-6],
];
const FAILURE = 0.01;
const DEADLINE_MS = 1000;
/** When the nodes fail. By then, the cluster has started. */
const FAILS_MS = 100;

/**
 * Computes unavailability exactly, by trying every set of failed nodes and weighting it by its probability.
 * The failed nodes are partitioned, and a client on another node then attempts a write.
 */
export async function validateAvailability(system: System): Promise<Comparison[]> {
  const findings: Comparison[] = [];
  for (const [nodes, published] of PUBLISHED) {
    let ours = 0;
    for (let failed = 0; failed < 1 << nodes; failed++) {
      const isAvailable = await canWrite(system, nodes, failed);
      if (!isAvailable) ours += probability(nodes, failed);
    }
    const compared = (what: string, share: number, by: Comparison["by"]): Comparison => {
      // Allow a difference of 0.5%, because the published figures have only three significant digits.
      const interval = { low: share * 0.995, high: share * 1.005 };
      return judged({ table: "quorums", what, published, ours: share, interval, by });
    };
    // A study computes the same figure from the quorums that the policy declares.
    const { faultBudget } = system.policies.find(({ name }) => name === "quorum") ?? {};
    const needed = faultBudget?.replicasNeeded?.(nodes, {}).write ?? 0;
    const overlap = overlapShare(nodes, nodes - needed, FAILURE);
    findings.push(
      compared(`no majority of ${nodes}, nodes failing with p = .01`, ours, "cache"),
      compared(`overlapping failures of ${nodes} in a study's year`, overlap, "simulation"),
    );
  }
  return findings;
}

function probability(nodes: number, failed: number): number {
  let product = 1;
  for (let node = 0; node < nodes; node++) product *= (failed >> node) & 1 ? FAILURE : 1 - FAILURE;
  return product;
}

async function canWrite(system: System, nodes: number, failed: number): Promise<boolean> {
  const replicas = namesFrom(nodes, "n");
  const down = replicas.filter((_, node) => ((failed >> node) & 1) === 1);
  const up = replicas.filter((machine) => !down.includes(machine));
  const [coordinator] = up;
  // All nodes have failed.
  if (coordinator === undefined) return false;
  const phases = { healMs: 10_000, settleMs: 10_000, endMs: 10_000 };
  const cut: Plan["faults"] = [
    { kind: "partition", startMs: FAILS_MS, endMs: 10_000, shape: "halves", left: up, right: down },
  ];
  const plan = quietPlan(system, {
    policy: "quorum",
    cluster: { machines: replicas, replication: nodes },
    clients: [{ id: "c", machine: coordinator }],
    deadlineMs: DEADLINE_MS,
    phases,
    faults: down.length === 0 ? [] : cut,
    operations: [{ id: "w", client: "c", atMs: FAILS_MS + 10, f: "set", key: "k", input: { value: "v" } }],
  });
  const { record } = await run(plan, { system, invariants: [] });
  return record.history.some(({ result }) => result === "ok");
}
