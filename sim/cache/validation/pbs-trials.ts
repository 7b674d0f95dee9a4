import type { Plan, PlanOperation } from "../../engine/contract/plan.ts";
import { run } from "../../engine/run/run.ts";
import type { System } from "../../engine/contract/system.ts";
import { wholeMicros } from "../../engine/world/quantities/quantity-text.ts";
import { COORDINATOR, foreignKeys, quietPlan } from "./quiet-plan.ts";
import { type PbsModel, pbsNetwork } from "./pbs-models.ts";
import { groupBy, sumOf } from "../../engine/kernel/collections.ts";

/**
 * Runs write-then-read trials against the real cache code. A client on a non-replica machine sets a new key,
 * and reads it some time after the acknowledgement. The read is consistent if it finds the value.
 *
 * A trial's delays depend only on its seed and operations, so it can be repeated with a different wait and
 * nothing else changed. Consistency is then a step function of the wait, and a binary search finds the step.
 */
export interface PbsSetting {
  readonly model: PbsModel;
  readonly read: number;
  readonly write: number;
  readonly seed: number;
}

export interface PbsTrials {
  readonly readMs: readonly number[];
  readonly writeMs: readonly number[];
  readonly consistent: readonly boolean[];
}

const REPLICAS = ["n2", "n3", "n4"] as const;
const TRIALS_PER_RUN = 1000;
/**
 * The time allowed per trial, which far exceeds the 99.9th percentile of a write plus a read. An unfinished
 * operation is an error.
 */
const TRIAL_MS = 1000;
const FEW = 30;
/** When the first operation starts. By then, the nodes have connected and can vote. */
const FIRST_MS = 1000;

/**
 * Runs the trials with these ascending numbers. `waitMs` gives each trial's wait between the end of its set
 * and its get.
 */
export async function runTrials(
  system: System,
  setting: PbsSetting,
  trials: readonly number[],
  waitMs: (trial: number) => number,
): Promise<PbsTrials> {
  const results = { readMs: [] as number[], writeMs: [] as number[], consistent: [] as boolean[] };
  // Trials are grouped by number, so that a trial keeps its group's seed whichever other trials run.
  for (const [group, own] of groupBy(trials, (trial) => Math.floor(trial / TRIALS_PER_RUN))) {
    const plan = planOf(system, setting, group, own, waitMs);
    const { record } = await run(plan, { system, invariants: [] });
    for (const { kind, value, result, callUs, returnUs, id } of record.history) {
      if (result !== "ok") throw new Error(`validation: ${id} under ${plan.policy} ended with "${result}"`);
      const list = kind === "get" ? results.readMs : results.writeMs;
      list.push((returnUs - callUs) / 1000);
      if (kind === "get") results.consistent.push(value !== null);
    }
  }
  return results;
}

function planOf(
  system: System,
  { model, read, write, seed }: PbsSetting,
  group: number,
  trials: readonly number[],
  waitMs: (trial: number) => number,
): Plan {
  // End the run soon after its last trial, because even idle simulated machines cost CPU time.
  const endMs = Math.ceil(TRIAL_MS * (trials.length + FEW) + sumOf(trials, waitMs));
  const plan = quietPlan(system, {
    phases: { healMs: endMs, settleMs: endMs, endMs },
    scenario: "pbs",
    seed: seed + group,
    policy: `quorum(read=${read},write=${write})`,
    cluster: { machines: [COORDINATOR, ...REPLICAS], replication: REPLICAS.length },
    network: pbsNetwork(model, REPLICAS),
  });
  return { ...plan, operations: trials.flatMap((trial) => operationsOf(system, plan, trial, waitMs(trial))) };
}

function operationsOf(system: System, plan: Plan, trial: number, waitMs: number): PlanOperation[] {
  const key = foreignKeys(system, plan, 1, `k${trial}.`)[0] as string;
  const each = { client: "c", atMs: FIRST_MS, key };
  return [
    { ...each, id: `w${trial}`, f: "set", input: { value: `v${trial}` } },
    { ...each, id: `r${trial}`, f: "get", afterMs: wholeMicros(waitMs) },
  ];
}
