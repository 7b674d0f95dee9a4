import { createSeededChooser } from "../../engine/kernel/choices.ts";
import type { Registry } from "../../engine/registry/registry.ts";
import { runTrial, type Trial, type TrialLimits, type TrialResult } from "../../engine/shrink/trial.ts";
import { redrawnAfter } from "./taken-choices.ts";

/** A trial that may draw choices anew. Plain data, so that another thread can do it. */
export interface Experiment extends Trial {
  /** So many choices stay, and the seed makes the later ones. */
  readonly redraw?: { readonly choiceCount: number; readonly seed: number } | undefined;
}

/** @throws AbortedError */
export type ExperimentRunner = (experiment: Experiment, limits: TrialLimits) => Promise<TrialResult>;

/**
 * Does an experiment in this thread.
 *
 * @throws AbortedError
 */
export function runExperiment(
  registry: Registry,
  { redraw, ...trial }: Experiment,
  isAborted?: () => boolean,
): Promise<TrialResult> {
  const chooser = redraw && redrawnAfter(redraw.choiceCount, createSeededChooser(redraw.seed));
  return runTrial(registry, trial, isAborted, chooser);
}
