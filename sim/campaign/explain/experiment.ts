import { createSeededChooser } from "../../engine/kernel/choices.ts";
import type { Registry } from "../../engine/registry/registry.ts";
import {
  runCandidate,
  type CandidateTask,
  type CandidateLimits,
  type CandidateResult,
} from "../../engine/shrink/trial.ts";
import { listingChoices, type MadeChoice, redrawnAfter } from "./taken-choices.ts";

/**
 * A trial run that may redraw some random choices. It is plain data, so that it can be sent to a worker
 * thread.
 */
export interface Experiment extends CandidateTask {
  /** Keeps the first `choiceCount` choices, and draws all later ones from `seed`. */
  readonly redraw?: { readonly choiceCount: number; readonly seed: number } | undefined;
  /** Whether the result of a run with `redraw` should list its random choices. */
  readonly needsChoices?: boolean | undefined;
}

export type ExperimentResult = CandidateResult & {
  /** All random choices of the run in order, unless there were too many. */
  readonly choices?: readonly MadeChoice[];
};

/** Runs one experiment, possibly in another thread. @throws AbortedError if it is stopped */
export type ExperimentRunner = (experiment: Experiment, limits: CandidateLimits) => Promise<ExperimentResult>;

/** Runs an experiment in the current thread. @throws AbortedError if it is stopped */
export async function runExperiment(
  registry: Registry,
  { redraw, needsChoices, ...trial }: Experiment,
  isAborted?: () => boolean,
): Promise<ExperimentResult> {
  const redrawn = redraw && redrawnAfter(redraw.choiceCount, createSeededChooser(redraw.seed));
  const listing = redrawn !== undefined && needsChoices === true ? listingChoices(redrawn) : undefined;
  const chooser = listing?.chooser ?? redrawn;
  const result = await runCandidate(registry, trial, isAborted, chooser);
  const choices = listing?.made();
  return {
    ...result,
    ...(choices && { choices }),
  };
}
