import type { PlanOperation } from "../../engine/contract/plan.ts";
import { run } from "../../engine/run/run.ts";
import type { System } from "../../engine/contract/system.ts";
import { power } from "../../engine/kernel/power.ts";
import { namesFrom } from "../../engine/plan/scenario/scenario-names.ts";
import { type Comparison, judged, measuredShare } from "./comparison.ts";
import { foreignKeys, quietPlan } from "./quiet-plan.ts";

const ROUNDS = 2000;
const WITHIN = [1, 2, 3, 5, 10];
/** The delay to far replicas. It is longer than a round, so that a write reaches no further replica before the read. */
const AWAY_MS = 10_000;

/**
 * P(a read finds one of the last k values) = 1 - (C(N-W, R) / C(N, R)) ^ k, if each write reaches W random
 * replicas and a read asks R. Here N = 3 and R = W = 1. For each operation one replica is near, and the
 * others are too far away to be reached within a round. In a round, a key is written k times and then read.
 */
export async function validateStaleness(system: System): Promise<Comparison[]> {
  const findings: Comparison[] = [];
  for (const k of WITHIN) {
    const share = measuredShare(await countFresh(system, k), ROUNDS);
    const published = 1 - power(2 / 3, k);
    const what = `N=3 R=W=1: a read finds ${k === 1 ? "the last value" : `one of the last ${k} values`}`;
    findings.push(judged({ table: "k-staleness", what, published, ...share }));
  }
  return findings;
}

/** Counts the reads that find one of the last k writes. Each round uses its own key. */
async function countFresh(system: System, k: number): Promise<number> {
  const machines = namesFrom(4, "n");
  const replicas = machines.slice(1);
  const plan = quietPlan(system, {
    policy: "quorum(read=1,write=1)",
    cluster: { machines, replication: 3 },
    network: {
      latency: { kind: "constant", ms: 1 },
      loss: 0,
      duplicate: 0,
      reorder: 1,
      near: { machines: replicas, awayMs: AWAY_MS },
    },
  });
  const operations: PlanOperation[] = [];
  for (const [index, key] of foreignKeys(system, plan, "n1", ROUNDS).entries()) {
    const round = index + 1;
    for (let write = 1; write <= k; write++) {
      operations.push({
        id: `w${round}.${write}`,
        client: "c",
        atMs: 0,
        f: "set",
        key,
        input: { value: `${round}.${write}` },
      });
    }
    operations.push({ id: `r${round}`, client: "c", atMs: 0, f: "get", key });
  }
  const { record } = await run({ ...plan, operations }, { system, invariants: [] });
  return record.history.filter(({ kind, value }) => kind === "get" && value !== null).length;
}
