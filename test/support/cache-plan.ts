import { invariants } from "../../sim/cache/invariants/index.ts";
import type { Outcome } from "../../sim/engine/run/outcome.ts";
import type { Plan } from "../../sim/engine/contract/plan.ts";
import { cacheSystem } from "../../sim/cache/cache.ts";
import { replay, type Replay } from "../../sim/engine/trace/replay.ts";

/** A plan for the cache on three machines that all hold every key, with messages that take 5 ms each. */
export function cachePlan(changes: Partial<Plan> = {}): Plan {
  return {
    format: "cache-sim/plan",
    version: 2,
    scenario: "test",
    seed: 1,
    system: "cache",
    policy: "abd",
    cluster: { machines: ["n1", "n2", "n3"], replication: 3 },
    network: { latency: { kind: "constant", ms: 5 }, loss: 0, duplicate: 0, reorder: 0 },
    clients: [
      { id: "c1", machine: "n1" },
      { id: "c2", machine: "n2" },
      { id: "c3", machine: "n3" },
    ],
    deadlineMs: 1000,
    operations: [],
    faults: [],
    phases: { healMs: 4000, settleMs: 5000, endMs: 6000 },
    invariants: [],
    ...changes,
  };
}

/** Replays the plan and checks every invariant. */
export function replayCache(plan: Plan): Promise<Replay> {
  return replay(plan, { system: cacheSystem, invariants });
}

/**
 * Maps each operation's id to the value that it read, to "miss", or to its result if it is not a successful
 * get.
 */
export function endings({ record }: Outcome): Record<string, string> {
  return Object.fromEntries(
    record.history.map(({ id, kind, result, value }) => [
      id,
      result === "ok" && kind === "get" ? (value ?? "miss") : result,
    ]),
  );
}
