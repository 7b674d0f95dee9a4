import { createSeededChooser } from "../../engine/kernel/choices.ts";
import type { Registry } from "../../engine/registry/registry.ts";
import { runTrial, type Trial, type TrialLimits, type TrialResult } from "../../engine/shrink/trial.ts";
import { redrawnAfter } from "./taken-choices.ts";

/** A trial run that may redraw some random choices. It is plain data, so that it can be sent to a worker thread. */
export interface Experiment extends Trial {
  /** Keeps the first `choiceCount` choices, and draws all later ones from `seed`. */
  readonly redraw?: { readonly choiceCount: number; readonly seed: number } | undefined;
}

/** Runs one experiment, possibly in another thread. @throws AbortedError if it is stopped */
export type ExperimentRunner = (experiment: Experiment, limits: TrialLimits) => Promise<TrialResult>;

/** Runs an experiment in the current thread. @throws AbortedError if it is stopped */
export function runExperiment(
  registry: Registry,
  { redraw, ...trial }: Experiment,
  isAborted?: () => boolean,
): Promise<TrialResult> {
  const chooser = redraw && redrawnAfter(redraw.choiceCount, createSeededChooser(redraw.seed));
  return runTrial(registry, trial, isAborted, chooser);
}
