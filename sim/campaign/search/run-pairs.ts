/** Searches some pairs of requests for races in one run, and then runs the small plan of each suspect. */
import { performance } from "node:perf_hooks";
import type { Plan } from "../../engine/contract/plan.ts";
import { RACE_WARNING, type TrialCatalog } from "../../engine/contract/trials.ts";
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

const NOT_CONFIRMED =
  "This pair of requests is suspect, but the campaign was stopped before it was confirmed.";

export async function runPairs(task: BatchTask, registry: Registry, control: Control): Promise<BatchResult> {
  const { job, seeds, slot } = task;
  const catalog = job.trials as TrialCatalog;
  const isExpected = expectedViolations(registry, task.isStrict);
  const startedMs = performance.now();
  const failedSeeds: number[] = [];
  /** Other pairs of the same operations would be the same finding. */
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
      const { orderCount, isSuspect } = result;
      const seed = seeds.first + index;
      const plan = planOf(registry, job, seed);
      const names = operationsOf(plan);
      const confirmed = isSuspect && !convicted.has(names) ? await runPlan(plan).catch(unlessStopped) : null;
      const warning = confirmed === undefined ? NOT_CONFIRMED : result.warning;
      if (confirmed?.record.pairs?.[0]?.isSuspect === true) convicted.add(names);
      const orders = confirmed?.record.pairs?.[0]?.orderCount ?? orderCount;
      const ordersExpected = catalog.pairs[seed - 1]?.orderCount ?? 0;
      const own: JobTally = {
        ...(confirmed && confirmed.record.pairs?.[0]?.isUntested !== true
          ? tallyOutcome(seed, confirmed, () => true)
          : { ...emptyTally, seedCount: 1 }),
        ...(warning !== undefined && {
          warnings: [{ name: RACE_WARNING, shape: [warning], seedCount: 1, seed, example: warning }],
        }),
        races: {
          pairs: confirmed === undefined ? 0 : Math.sign(orders),
          orders,
          ordersExpected,
          pairsInAll: catalog.pairs.length,
          ordersInAll,
        },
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

function operationsOf({ operations, trials }: Plan): string {
  const named = operations.filter(({ id }) => trials?.pairs[0]?.requests.includes(id));
  return [...new Set(named.map(({ f }) => f))].sort().join();
}
