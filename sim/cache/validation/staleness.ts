import { withCompanionRuns } from "../../engine/check/measures/companion-runs.ts";
import { visibilityMeasure } from "../../engine/check/measures/index.ts";
import { preparePlan } from "../../engine/registry/prepare-plan.ts";
import { scenarioSchema } from "../../engine/plan/scenario/scenario.ts";
import type { PlanOperation } from "../../engine/contract/plan.ts";
import { run } from "../../engine/run/run.ts";
import type { System } from "../../engine/contract/system.ts";
import { power } from "../../engine/kernel/power.ts";
import { namesFrom } from "../../engine/plan/scenario/scenario-names.ts";
import { type Comparison, judged, measuredShare } from "./comparison.ts";
import { foreignKeys, QUIET_NETWORK, quietPlan } from "./quiet-plan.ts";

const ROUNDS = 2000;
const WITHIN = [1, 2, 3, 5, 10];
/**
 * The delay to far replicas. It is longer than a round, so that a write reaches no further replica before the
 * read.
 */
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
    network: { ...QUIET_NETWORK, near: { machines: replicas, awayMs: AWAY_MS } },
  });
  const operations: PlanOperation[] = [];
  for (const [index, key] of foreignKeys(system, plan, ROUNDS).entries()) {
    const round = index + 1;
    const each = { client: "c", atMs: 0, key };
    for (let write = 1; write <= k; write++)
      operations.push({ ...each, id: `w${round}.${write}`, f: "set", input: { value: `${round}.${write}` } });
    operations.push({ ...each, id: `r${round}`, f: "get" });
  }
  const { record } = await run({ ...plan, operations }, { system, invariants: [] });
  return record.history.filter(({ kind, value }) => kind === "get" && value !== null).length;
}

/**
 * Checks the measure t-visibility with N = 3, R = W = 1, and independent delays of 50 to 150 ms between
 * replicas. A write is acknowledged at once, and a read asks only its own replica. One read in three is at
 * the writer's replica, and the others find the write if its message has arrived.
 */
export async function validateVisibility(system: System): Promise<Comparison[]> {
  const scenario = scenarioSchema.parse({
    name: "t-visibility",
    story: "Reads follow writes.",
    swarm: false,
    detours: { share: 0 },
    network: { latency: { kind: "uniform", min: "50ms", max: "150ms" }, reorder: "100%" },
    workload: { clients: 3, rate: "200/s", keys: 100, mix: { get: 1, set: 1 } },
  });
  const plan = preparePlan(scenario, { seed: 1, system, policy: "quorum(read=1,write=1)", invariants: [] });
  const outcome = await run(plan, { system, invariants: [] });
  const findings: Comparison[] = [];
  for (const ms of [10, 75, 100, 200]) {
    const { visibility = [] } = await withCompanionRuns(outcome, [visibilityMeasure(ms)], { system });
    const { visibleCount = 0, probeCount = 0 } = visibility.find(({ afterMs }) => afterMs === ms) ?? {};
    const published = 1 / 3 + (2 / 3) * Math.min(1, Math.max(0, (ms - 50) / 100));
    const what = `N=3 R=W=1: a read ${ms} ms after a write returns it`;
    const share = measuredShare(visibleCount, probeCount);
    findings.push(judged({ table: "t-visibility", what, published, ...share }));
  }
  return findings;
}
