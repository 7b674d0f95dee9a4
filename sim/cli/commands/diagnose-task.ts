/** In a worker: makes the plan of one finding small, runs it with its sources, and tells its story. */
import { findingStory } from "../../services/explain/finding-story.ts";
import type { Diagnosis } from "../../campaign/search/diagnosis.ts";
import { reasonOf } from "../../campaign/search/findings.ts";
import { workedIn } from "../../engine/check/untested.ts";
import { type Violation, warningsOf } from "../../engine/contract/invariant.ts";
import type { Plan, PlanRegression } from "../../engine/contract/plan.ts";
import { packageVersion } from "../../engine/files/package-files.ts";
import { optionsFor, type Registry } from "../../engine/registry/registry.ts";
import { retestFields } from "../../engine/regressions/regressions.ts";
import { shrink } from "../../engine/shrink/shrink.ts";
import { openedOn } from "../../engine/trace/opened-on.ts";
import { withoutSecrets } from "../../engine/trace/without-secrets.ts";
import { excerptAt } from "../../services/calls/source-secrets.ts";
import { replayWithinRoom } from "../watch-replay.ts";

export interface DiagnoseTask {
  readonly kind: "diagnose";
  readonly plan: Plan;
  /** The invariant, or the warning. */
  readonly name: string;
  readonly summary: string;
  /** 0 to leave the plan as it is. */
  readonly shrinkMs: number;
  /** The command that its page shows. Null for no page. */
  readonly pageCommand: string | null;
  readonly isStrict: boolean;
}

export interface Diagnosed {
  readonly plan: Plan;
  readonly story: Omit<Diagnosis, "scenario" | "policy" | "seed" | "name" | "example" | "plan" | "page">;
  readonly page: string | null;
  /** What succeeds in its run. */
  readonly retest?: Pick<PlanRegression, "worked" | "operations">;
}

/** Null if the run does not show it again. */
export async function diagnose(task: DiagnoseTask, registry: Registry): Promise<Diagnosed | null> {
  const { name, shrinkMs, pageCommand, isStrict } = task;
  const isMeant = ({ invariant }: Violation): boolean => invariant === name;
  const preferred = ({ summary }: Violation): boolean => summary === task.summary;
  // The run for the story shows whether the result fails again.
  const options = { registry, isMeant, preferred, timeMsMax: shrinkMs, checksDeterminism: false };
  const shrinking = shrinkMs > 0 ? await shrink(task.plan, options) : null;
  const { plan, violation: meant } = shrinking?.kind === "shrunk" ? shrinking : { ...task, violation: task };
  const replayed = openedOn(
    await replayWithinRoom(plan, { ...optionsFor(registry, plan), warns: true }),
    name,
    meant.summary,
  );
  const shown = withoutSecrets(replayed);
  const all = [...shown.outcome.violations, ...warningsOf(shown.outcome.record)];
  const named = all.filter(isMeant);
  // The plan of a trial has one finding, whose name depends on the machine file's `checks`.
  const violation =
    named.find(({ summary }) => summary === meant.summary) ?? named[0] ?? (plan.trials && all[0]);
  if (violation === undefined) return null;
  const counts = { operationCount: plan.operations.length, faultCount: plan.faults.length };
  const own = findingStory(shown, violation);
  const code = own.source && replayed.hideSecrets && excerptAt(own.source, replayed.hideSecrets);
  const story = {
    ...own,
    ...(code && { code }),
    summary: violation.summary,
    shrunk: plan === task.plan ? null : counts,
  };
  const retest = { worked: workedIn(replayed.outcome.record), ...retestFields(plan, violation) };
  if (pageCommand === null) return { plan, story, retest, page: null };
  const { htmlPage } = await import("../../campaign/report/html/index.ts");
  const writer = { code: packageVersion(), node: process.version };
  const whyExpected = reasonOf(registry, plan, isStrict);
  return { plan, story, retest, page: htmlPage(replayed, { command: pageCommand, whyExpected, writer }) };
}
