/**
 * Surveys a service in a worker thread. A survey that hands over a stage of races waits there for the next
 * task.
 */
import type { TrialScenario } from "../../../campaign/trials/trials.ts";
import type { Unchanged } from "../../machine-file/changes/held-pairs.ts";
import type { SurveyOptions, TrialCatalog, TrialSearch } from "../../trials/trial-catalog.ts";

export interface SurveyTask {
  readonly step: "survey";
  readonly subject: string;
  readonly scenarios: readonly TrialScenario[];
  /** The wall-clock time limit for trying out the service's requests. A survey keeps its first limit. */
  readonly limitMs: number;
  /** Whether some of the service's requests may be skipped in order to finish within `limitMs`. */
  readonly mayCut?: boolean;
  readonly tracksCode?: boolean;
  /** If set, the task ends at the stage of races that follows this many. */
  readonly stagesDone?: number | undefined;
}

export interface SurveyResult {
  /** Whether the result is valid only for this command, so that later commands cannot reuse it. */
  readonly isTemporary?: boolean;
  /** The races listed so far, if the survey is not over. */
  readonly stage?: TrialCatalog;
  /** For each scenario that tests pairs of requests, the pairs that `--changed` skips. */
  readonly unchanged?: ReadonlyMap<TrialScenario, Unchanged>;
}

/**
 * The survey that waits in this thread. If another thread gets its next task, that one surveys from the
 * start.
 */
let waiting: {
  readonly subject: string;
  readonly stageCount: number;
  resume(): Promise<SurveyResult>;
} | null = null;

export function surveyStep(task: SurveyTask, trials: TrialSearch | undefined): Promise<SurveyResult> {
  const { subject, stagesDone = Infinity } = task;
  const earlier = waiting;
  waiting = null;
  if (earlier?.subject === subject && earlier.stageCount === stagesDone) return earlier.resume();

  let current: { end(result: SurveyResult): void; fail(error: unknown): void };
  const stepAfter = (start: () => void): Promise<SurveyResult> =>
    new Promise((end, fail) => {
      current = { end, fail };
      start();
    });
  let stageCount = 0;
  async function onStage(stage: TrialCatalog): Promise<void> {
    if (++stageCount <= stagesDone) return;
    await new Promise<void>((goOn) => {
      waiting = { subject, stageCount, resume: () => stepAfter(goOn) };
      current.end({ stage, isTemporary: true });
    });
  }
  return stepAfter(
    () =>
      void survey(task, trials, onStage).then(
        (result) => current.end(result),
        (error: unknown) => current.fail(error),
      ),
  );
}

async function survey(
  { subject, scenarios, limitMs, mayCut, tracksCode }: SurveyTask,
  trials: TrialSearch | undefined,
  onStage: SurveyOptions["onStage"],
): Promise<SurveyResult> {
  const endMs = performance.now() + limitMs;
  const leftMs = (): number => endMs - performance.now();
  const options = { tracksCode, onStage, leftMs: mayCut === true && endMs < Infinity ? leftMs : undefined };
  const unchanged = new Map<TrialScenario, Unchanged>();
  let isWhole = true;
  for (const scenario of scenarios) {
    const found = await trials?.findPairs(subject, scenario, () => leftMs() < 0, options);
    if (typeof found !== "object" || !("pairs" in found)) continue;
    isWhole &&= found.isCut !== true;
    if (tracksCode !== true) continue;
    const { unchangedPairs } = await import("../../machine-file/changes/held-pairs.ts");
    unchanged.set(scenario, unchangedPairs(subject, found));
  }
  return { ...(tracksCode === true && { unchanged }), ...(!isWhole && { isTemporary: true }) };
}
