/**
 * The entry point of worker threads. Code that a campaign does not need is imported by the first task that
 * uses it.
 */
import { workerData } from "node:worker_threads";
import type { BatchTask } from "../campaign/search/batch-task.ts";
import { reasonOf } from "../engine/registry/expected-violations.ts";
import type { TrialTask } from "../campaign/search/require-end.ts";
import { runBatch } from "../campaign/search/run-batch.ts";
import type { WorkerSetup } from "../campaign/search/worker-pool.ts";
import type { VersionRun, VersionTask } from "../campaign/explain/edits/version-run.ts";
import { memoized } from "../engine/kernel/collections.ts";
import { withGuards } from "../engine/kernel/guards.ts";
import { findSubject, loadRegistry, optionsFor, planOf, type Registry } from "../engine/registry/registry.ts";
import { withFilesOf, withFilesOfPlan } from "../engine/registry/with-files.ts";
import { subjectBaseName } from "../engine/contract/subject-text.ts";
import type { Job } from "../engine/registry/job.ts";
import { isOfPolicyFile } from "../engine/registry/policy-scenarios.ts";
import type { Instrument } from "../engine/registry/record-policy.ts";
import { runKept } from "../engine/regressions/run-kept.ts";
import { openControl } from "../engine/threads/control.ts";
import { sendSecrets } from "../engine/threads/thread-secrets.ts";
import type { CompareTask } from "../experiments/compare/compare-all.ts";
import type { CellTask } from "../experiments/study/cell.ts";
import type { ValidationTask } from "./commands/validate-command.ts";
import type { VerifyTask } from "./commands/verify/verify-task.ts";
import type { PageTask } from "./commands/run/report/render-pages.ts";
import { scenarioOperationCount } from "../engine/plan/arrivals.ts";
import { limitHeapGrowth } from "./tune-v8.ts";
import { thisWriter } from "../campaign/report/run/trace-lines.ts";
import { plugin } from "./plugin/registered.ts";

type Task =
  | (BatchTask & { readonly kind: "batch" })
  | TrialTask
  | VerifyTask
  | PageTask
  | CellTask
  | CompareTask
  | ValidationTask;

// The first element of `workerData` is used by the thread pool.
const [, setup] = workerData as [unknown, WorkerSetup];
const control = openControl(setup.control);

/**
 * The registry, extended with the user's files of every job so far. It is loaded before the worker reports
 * ready, because an idle worker blocks and could not finish loading. A load error is thrown by the first
 * task.
 */
let registry = await loadRegistry(setup.systemsModule).catch((error: unknown) => ({ error }));

/** Runs plans on each other version of the user's files that this thread has loaded. */
const versions = new Map<string, ReturnType<typeof loadVersion>>();

export default (task: Task): Promise<unknown> => sendSecrets(() => work(task));

async function work(task: Task): Promise<unknown> {
  if ("error" in registry) throw registry.error;
  switch (task.kind) {
    case "batch":
      registry = await withFilesOf(await withRecorder(registry, task.job), task.job);
      limitHeapGrowth(scenarioOperationCount(task.job.scenario));
      return runBatch(task, registry, control, plugin.runBatch);
    case "load":
      registry = await withFilesOfPlan(registry, task.plan);
      return null;
    case "kept": {
      const { plan, slot } = task;
      // A campaign replays its saved plans first, and a thread loads each module only once.
      registry = await withRecorder(registry, plan);
      const own = await withFilesOfPlan(registry, plan);
      return runKept(plan, own, {
        // Reporting progress restarts the time limit, so it applies to each run and excludes loading the
        // plan's files.
        onRun: (doneCount) => control.show(slot, { seed: plan.seed + doneCount, doneCount, failedCount: 0 }),
        isAborted(nowUs) {
          if (plan.trials !== undefined) control.showTrialTime(slot, nowUs);
          control.showShare(slot, nowUs / (plan.phases.endMs * 1000));
          return false;
        },
      });
    }
    case "source": {
      const { traceSource } = await import("../engine/registry/trace-source.ts");
      registry = await withRecorder(registry, task.request.plan);
      return traceSource(await withFilesOfPlan(registry, task.request.plan), task.request);
    }
    case "causes": {
      const { findCauses } = await import("../campaign/explain/causes/find-causes.ts");
      const { withProbes } = await import("../engine/registry/probe-policy.ts");
      registry = await withRecorder(registry, task.request.plan, withProbes);
      return findCauses(await withFilesOfPlan(registry, task.request.plan), task.request);
    }
    case "version": {
      control.show(task.slot, { seed: task.plan.seed, doneCount: 0, failedCount: 0 });
      const run = await memoized(versions, JSON.stringify(task.paths), () => loadVersion(task));
      return run(task);
    }
    case "trial": {
      const { runExperiment } = await import("../campaign/explain/experiment.ts");
      return runExperiment(await withFilesOfPlan(registry, task.experiment.candidate), task.experiment);
    }
    case "verify": {
      const { verify } = await import("./commands/verify/verify-task.ts");
      registry = await withFilesOfPlan(registry, task.plan);
      // A verification has no seeds, so the slot's seed holds the number of tests.
      return verify(task, registry, (doneCount, seed) =>
        control.show(0, { seed, doneCount, failedCount: 0 }),
      );
    }
    case "page":
      registry = await withRecorder(registry, task.plan);
      return pageOf(task, await withFilesOfPlan(registry, task.plan));
    case "cell": {
      const { runCell } = await import("../experiments/study/cell.ts");
      const own = await withFilesOf(registry, task);
      limitHeapGrowth(scenarioOperationCount(task.scenario));
      const slot = (await import("tinypool")).workerId - 1;
      const onProgress = (doneCount: number, share: number): void => {
        control.show(slot, { seed: task.firstSeed + doneCount, doneCount, failedCount: 0 });
        control.showShare(slot, share);
      };
      return withGuards(() => runCell(task, own, onProgress)).finally(() => control.clear(slot));
    }
    case "compare": {
      const { bothPlans, runBoth } = await import("../experiments/compare/both-plans.ts");
      const own = await withFilesOf(registry, task.job);
      const both = await bothPlans(own, planOf(own, task.job, task.seed), task.builds);
      registry = both.registry;
      return withGuards(() => runBoth(both));
    }
    case "validation": {
      const { validate } = await import("../cache/validation/index.ts");
      const system = findSubject(registry.systems, "quorum")?.system;
      if (system === undefined) throw new RangeError('validation needs a system with a policy "quorum"');
      return withGuards(() => validate(task.part, system, task.trialCount));
    }
    default:
      return plugin.performTask?.(task, registry);
  }
}

async function loadVersion({
  plan,
  paths,
}: Extract<Task, { kind: "version" }>): Promise<(task: VersionTask) => Promise<VersionRun>> {
  const { runVersion } = await import("../campaign/explain/edits/version-run.ts");
  // The extended registry may already have the present version under the same names.
  const own = await withFilesOfPlan({ ...(await loadRegistry(setup.systemsModule)), copies: paths }, plan);
  return (task) => runVersion(own, task);
}

/** Loads a user's policy with instrumentation, for the reports that name its lines. */
async function withRecorder(
  own: Registry,
  subject: Pick<Job, "policy" | "system">,
  instrument?: Instrument,
): Promise<Registry> {
  const file = subjectBaseName(subject.policy);
  if (!isOfPolicyFile(subject) || own.recorders?.has(file)) return own;
  const { recordPolicy } = await import("../engine/registry/record-policy.ts");
  return { ...own, recorders: new Map(own.recorders).set(file, await recordPolicy(file, instrument)) };
}

async function pageOf(
  { plan, slot, command, isStrict, findings = [] }: PageTask,
  own: Registry,
): Promise<string> {
  const { errorPage, htmlPage } = await import("../campaign/report/html/index.ts");
  const { replayWithinMemory } = await import("./watch-replay.ts");
  const others = findings.filter(({ kind }) => kind !== "violation");
  const facts = others.map(({ kind, summary }) => [kind, summary] as const);
  // A run that ended with an error has no history to draw, so it is not repeated.
  if (others.some(({ kind }) => kind === "error")) return errorPage(plan, command, facts);
  control.show(slot, { seed: plan.seed, doneCount: 0, failedCount: 0 });
  const { withDetails } = await import("../campaign/report/html/page-details.ts");
  const { traceSource } = await import("../engine/registry/trace-source.ts");
  const replayed = await replayWithinMemory(plan, optionsFor(own, plan));
  // Tracing the source is another run, which gets its own time limit.
  control.show(slot, { seed: plan.seed, doneCount: 1, failedCount: 0 });
  const given = { command, whyExpected: reasonOf(own, plan, isStrict), writer: thisWriter(), facts };
  const run = { plan, replayed, registry: own };
  return htmlPage(replayed, await withDetails(given, run, (request) => traceSource(own, request)));
}
