/** Searches some pairs of requests in one run, and then runs the small plan of each suspect. */
import { performance } from "node:perf_hooks";
import type { Plan } from "../../engine/contract/plan.ts";
import { RACES, TRIAL_SCENARIOS, type TrialCatalog } from "../../engine/contract/trials.ts";
import { AbortedError } from "../../engine/kernel/kernel.ts";
import { searchPlan, trialSubjectOf } from "../../engine/plan/trial-plan.ts";
import { optionsFor, planOf, type Registry, systemOf } from "../../engine/registry/registry.ts";
import type { Outcome } from "../../engine/run/outcome.ts";
import { run } from "../../engine/run/run.ts";
import type { Control } from "../../engine/threads/control.ts";
import type { BatchTask } from "./executor.ts";
import { expectedViolations } from "./findings.ts";
import { type BatchResult, hasFailed, tallyFailure } from "./run-batch.ts";
import { emptyTally, type JobTally, mergeTallies, tallyOutcome } from "./tally.ts";
import { mergeFaultCounts } from "./trial-tally.ts";

const NOT_CONFIRMED =
  "A trial is suspect, but the campaign was stopped before it was confirmed.";

export async function runPairs(task: BatchTask, registry: Registry, control: Control): Promise<BatchResult> {
  const { job, seeds, slot } = task;
  const catalog = job.trials as TrialCatalog;
  const isExpected = expectedViolations(registry, task.isStrict);
  const startedMs = performance.now();
  const failedSeeds: number[] = [];
  /** Other pairs with the same cause would be the same finding. */
  const convicted = new Set<string>();
  let tally = emptyTally;
  let wasStopped = false;

  function unlessStopped(error: unknown): undefined {
    if (!(error instanceof AbortedError)) throw error;
    wasStopped = true;
  }

  function runPlan(plan: Plan): Promise<Outcome> {
    const onPair = (index: number): void =>
      control.show(slot, {
        seed: plan.seed + index,
        doneCount: tally.seedCount,
        violatingCount: tally.violatingSeedCount,
      });
    onPair(0);
    return run(plan, {
      ...optionsFor(registry, plan),
      warns: true,
      onPair,
      isAborted: () => control.isStopRequested(),
    });
  }

  function add(seed: number, own: JobTally): void {
    if (hasFailed(task, own, isExpected)) failedSeeds.push(seed);
    tally = mergeTallies(tally, own);
  }

  const subject = trialSubjectOf(systemOf(registry, { system: job.system as string }), job.policy);
  const ordersInAll = catalog.pairs.reduce((sum, { orderCount }) => sum + orderCount, 0);
  try {
    const search = await runPlan(searchPlan(subject, catalog, seeds.first, seeds.last));
    for (const [index, result] of (search.record.pairs ?? []).entries()) {
      const { isSuspect, cause = "" } = result;
      const seed = seeds.first + index;
      const plan = planOf(registry, job, seed);
      const confirmed = isSuspect && !convicted.has(cause) ? await runPlan(plan).catch(unlessStopped) : null;
      const { warning } = confirmed === undefined ? { warning: NOT_CONFIRMED } : (confirmed?.record.pairs?.[0] ?? result);
      if (confirmed?.record.pairs?.[0]?.isSuspect === true) convicted.add(cause);
      const { orderCount: orders, faults = [] } = confirmed?.record.pairs?.[0] ?? result;
      const ordersExpected = catalog.pairs[seed - 1]?.orderCount ?? 0;
      const pairs = confirmed === undefined ? 0 : Math.sign(orders);
      const counts = { pairs, orders, ordersExpected, pairsInAll: catalog.pairs.length, ordersInAll };
      const own: JobTally = {
        ...(confirmed && confirmed.record.pairs?.[0]?.isUntested !== true
          ? tallyOutcome(seed, confirmed, () => true)
          : { ...emptyTally, seedCount: 1 }),
        ...(warning !== undefined && {
          warnings: [{ name: TRIAL_SCENARIOS[catalog.scenario].warning, shape: [warning], seedCount: 1, seed, example: warning }],
        }),
        ...(catalog.scenario === RACES
          ? { races: counts }
          : { faults: { ...counts, table: mergeFaultCounts(confirmed === undefined ? [] : faults) } }),
      };
      add(
        seed,
        index === 0
          ? mergeTallies(own, { ...tallyOutcome(seed, search), seedCount: 0, untested: undefined })
          : own,
      );
      if (task.failsFast === true && failedSeeds.length > 0) break;
    }
  } catch (error) {
    const seed = seeds.first + tally.seedCount;
    if (!(error instanceof AbortedError)) add(seed, tallyFailure(seed, error));
  }
  control.clear(slot);
  return {
    tally,
    busyMs: performance.now() - startedMs,
    isComplete: !wasStopped && seeds.first + tally.seedCount > seeds.last,
    failedSeeds,
  };
}
