import { holdGuards } from "../../engine/kernel/guards.ts";
import type { Registry } from "../../engine/registry/registry.ts";
import { type CellTask, type CellResult, runCell } from "../../experiments/study/cell.ts";
import type { Comparison } from "../../cache/validation/comparison.ts";
import { validate, type ValidationPart } from "../../cache/validation/index.ts";

/** What worker threads are given to do. */
export type StudyTask = CellTask | ValidationTask;

export interface ValidationTask {
  readonly kind: "validation";
  readonly part: ValidationPart;
  readonly trialCount: number;
}

export interface ValidationResult {
  readonly kind: "validation";
  readonly findings: readonly Comparison[];
}

export type StudyTaskResult = CellResult | ValidationResult;

export function performTask(task: CellTask, registry: Registry): Promise<CellResult>;
export function performTask(task: StudyTask, registry: Registry): Promise<StudyTaskResult>;
export async function performTask(task: StudyTask, registry: Registry): Promise<StudyTaskResult> {
  // Once for all of its runs, each of which takes but a few milliseconds.
  const letGo = holdGuards();
  try {
    return await perform(task, registry);
  } finally {
    letGo();
  }
}

async function perform(task: StudyTask, registry: Registry): Promise<StudyTaskResult> {
  if (task.kind === "cell") return runCell(task, registry);
  const system = registry.systems.find(({ policies }) => policies.some(({ name }) => name === "quorum"));
  if (system === undefined) throw new RangeError('validation needs a system with a policy "quorum"');
  return { kind: "validation", findings: await validate(task.part, system, task.trialCount) };
}
