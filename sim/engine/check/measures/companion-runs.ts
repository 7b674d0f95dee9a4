/**
 * Two things cannot be seen in the run of a workload: the loss of a write that is overwritten or expires, and the cost of an idle
 * cluster. Each gets a further run with the same seed, so that its traffic disturbs no other measure.
 */
import { type Plan, withFixedPhases } from "../../contract/plan.ts";
import type { Outcome } from "../../run/outcome.ts";
import { run } from "../../run/run.ts";
import type { RunOptions } from "../../run/run-options.ts";
import type { Measure } from "./measure.ts";
import { countLosses, probedPlan } from "./write-probes.ts";
import { dueUsOf } from "./workload-operations.ts";
import { withTrafficListed } from "../../plan/draw/draw-traffic.ts";

/** Adds the results of the companion runs that the measures need to an outcome. */
export async function withCompanionRuns(
  outcome: Outcome,
  measures: readonly Measure[],
  { system, isAborted }: Pick<RunOptions, "system" | "isAborted">,
): Promise<Outcome> {
  const needs = (name: Measure["companion"]): boolean => measures.some(({ companion }) => companion === name);
  const options = { system, isAborted, invariants: [] };
  const probed = needs("probed-writes") ? probedPlan(withoutApplication(outcome), system) : null;
  return {
    ...outcome,
    ...(probed !== null && { probedWrites: countLosses(await run(probed, options)) }),
    ...(needs("idle") && { idle: (await run(idlePlan(outcome.plan, system), options)).statistics.window }),
  };
}

/** The same outcome, as if the calls of its application had been planned. Those are the writes that the system can lose. */
function withoutApplication(outcome: Outcome): Outcome {
  const { application, ...plan } = outcome.plan;
  if (application === undefined) return outcome;
  const calls = outcome.record.history.filter(({ startedBy }) => startedBy === undefined);
  const operations = calls.map((call) => {
    const { id, client, kind, key, input } = call;
    return { id, client: client.replace(/\+\d+$/, ""), atMs: dueUsOf(call) / 1000, f: kind, key, input };
  });
  return { ...outcome, plan: { ...plan, operations, traffic: undefined } };
}

/** A few operations come first, because a policy may start its background work only when it has data. */
const IDLE = { operations: 100, lastsMs: 30_000 };

function idlePlan(given: Plan, { workload }: RunOptions["system"]): Plan {
  const plan = withTrafficListed(given, workload, { operations: IDLE.operations });
  const { healMs, settleMs, endMs: fromMs } = plan.phases;
  const endMs = fromMs + IDLE.lastsMs;
  return {
    ...withFixedPhases(plan),
    operations: plan.operations.filter(({ atMs }) => atMs < settleMs).slice(0, IDLE.operations),
    faults: [],
    measurement: plan.measurement ?? "open-loop",
    measuredFromMs: fromMs,
    phases: { healMs, settleMs: endMs, endMs },
    monitors: "basic",
  };
}
