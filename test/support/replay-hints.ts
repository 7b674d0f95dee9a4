/**
 * Adds a replay command to the error of each failed test that ran a plan in its own thread. A test that runs
 * `cache-sim` gets that command from its output.
 */
import { subscribe } from "node:diagnostics_channel";
import { relative } from "node:path";
import { type RunnerTask, TestRunner } from "vitest";
import { commandLine, ownCommand } from "../../sim/campaign/report/text/command-line.ts";
import type { EndedRunMessage } from "../../sim/engine/run/run.ts";
import { DURATION_MS_MAX } from "../../sim/engine/world/quantities/quantity-text.ts";
import { seedSettings } from "./depth.ts";

/**
 * A test usually fails right after the run at fault. If it collects results, the first violation tells more.
 */
let runs: { firstViolating?: RunSummary; last?: RunSummary } = {};

/** The part of a run that is kept, so that its history can be collected as garbage. */
interface RunSummary {
  readonly plan: EndedRunMessage["plan"];
  /** Equal for runs that went the same way. */
  readonly result: string;
}

function summaryOf({ plan, outcome, error }: EndedRunMessage): RunSummary {
  const result = outcome && [outcome.digest, outcome.violations.map(({ summary }) => summary)];
  return { plan, result: result === undefined ? String(error) : JSON.stringify(result) };
}

subscribe("cache-sim:run-ended", (message) => {
  const ended = message as EndedRunMessage;
  runs.last = summaryOf(ended);
  if (ended.outcome?.violations.length !== 0) runs.firstViolating ??= runs.last;
});

interface TestName {
  readonly file: string;
  readonly name: string;
}

/** Describes the runs of the current test, each with its command. */
export async function replayHints(test: TestName): Promise<string[]> {
  const { firstViolating, last } = runs;
  const hints = last === undefined ? [] : [await replayHint("The test's last run", last, test)];
  if (firstViolating === undefined || firstViolating === last) return hints;
  return [...hints, await replayHint("Its first run with a violation", firstViolating, test)];
}

export default class WithReplayHints extends TestRunner {
  override onBeforeRunTask(task: RunnerTask): Promise<void> {
    runs = {};
    return super.onBeforeRunTask(task);
  }

  override async onAfterRunTask(task: RunnerTask): Promise<void> {
    const [error] = task.result?.state === "fail" ? (task.result.errors ?? []) : [];
    if (error !== undefined) {
      const hints = await replayHints({ file: relative(".", task.file.filepath), name: task.name });
      const { message, stack } = error;
      error.message = [message, ...hints].join("\n");
      if (stack !== undefined) error.stack = stack.replace(message, () => error.message);
    }
    super.onAfterRunTask(task);
  }
}

/**
 * A test may run a plan with a system, checks or a script of its own, which the plan does not record. So this
 * suggests `cache-sim replay` only if the plan alone gives the same run.
 */
async function replayHint(title: string, { plan, result }: RunSummary, test: TestName): Promise<string> {
  const which = `${title} was ${plan.scenario} under ${plan.policy}, seed ${plan.seed}.`;
  const file = await savedIfSame({ plan, result }).catch(() => null);
  if (file !== null) return `${which} To replay it:\n  ${ownCommand("replay", file)}`;
  const pattern = test.name.replaceAll(/[$()*+.?[\\\]^{|}]/g, "\\$&");
  const command = seedSettings + commandLine(["npx", "vitest", "run", test.file, "-t", pattern]);
  return `${which} It needs code of the test, so to repeat it:\n  ${command}`;
}

/**
 * Returns the plan's file, or null if the plan alone gives another run. Only a failed test loads this code.
 */
async function savedIfSame({ plan, result }: RunSummary): Promise<string | null> {
  // Without its script, the plan of `simulate()` would never end.
  if (plan.phases.endMs === DURATION_MS_MAX) return null;
  const { registryOfPlan } = await import("../../sim/cli/user-subjects.ts");
  const { judgeRun } = await import("../../sim/engine/failure/failure.ts");
  const { reportStore } = await import("../../sim/campaign/search/plan-store.ts");
  const { shortHash } = await import("../../sim/engine/files/short-hash.ts");
  const { outcome, error } = await judgeRun(await registryOfPlan(plan, "a test"), plan);
  if (summaryOf({ plan, outcome: outcome ?? undefined, error }).result !== result) return null;
  return reportStore("reports/tests").keep(`${shortHash(JSON.stringify(plan))}.plan.json`, plan);
}
