/**
 * Prepares the services under test in a worker thread, which keeps their compiled code for the search that
 * follows. The main thread reads the results from the disk cache, so it never has to load the programs.
 */
import { SubjectFileError } from "../../../engine/contract/subject-file.ts";
import { AbortedError } from "../../../engine/kernel/kernel.ts";
import { findSubject, type Registry } from "../../../engine/registry/registry.ts";
import { systemSubjectsOf, withSubjectFiles } from "../../../engine/registry/with-files.ts";
import { usedEntries } from "../../nodejs/files/cached-result.ts";
import { hasUnknownInput, inputsSoFar } from "../../nodejs/files/inputs.ts";
import { DISTURBED_EVERY, type FirstStart, type ProgramSystem } from "../../machine-file/fit-plan.ts";
import { type SurveyResult, surveyStep, type SurveyTask } from "./survey-in-stages.ts";

export type PrepareTask = { readonly kind: "prepare" } & (
  | { readonly step: "load"; readonly file: string }
  | { readonly step: "leader"; readonly subject: string }
  | { readonly step: "start"; readonly subject: string; readonly tracksCode: boolean }
  | SurveyTask
);

export interface Prepared extends SurveyResult {
  /** The ids of the disk cache entries that the task validated or wrote. */
  readonly entries: readonly string[];
  readonly problem?: string;
  readonly firstStart?: (FirstStart & { readonly disturbedEvery: number }) | null;
  readonly firstStartError?: string | undefined;
  readonly hasLeader?: boolean | undefined;
  readonly isCut?: boolean;
}

export async function prepare(task: PrepareTask, registry: Registry): Promise<Prepared> {
  usedEntries.clear();
  const found = await perform(task, registry).catch((error: unknown) => {
    if (error instanceof SubjectFileError) return { problem: error.message };
    if (error instanceof AbortedError) return { isCut: true };
    throw error;
  });
  return {
    entries: [...usedEntries.keys()],
    ...(hasUnknownInput(inputsSoFar()) && { isTemporary: true }),
    ...found,
  };
}

async function perform(task: PrepareTask, registry: Registry): Promise<Omit<Prepared, "entries">> {
  if (task.step === "load") return systemSubjectsOf(registry, task.file).then(() => ({}));
  const { subject } = task;
  const { systems } = await withSubjectFiles(registry, [subject]);
  const system: ProgramSystem | undefined = findSubject(systems, subject)?.system;
  if (task.step === "leader") return { hasLeader: await system?.hasLeader?.(subject) };
  if (task.step === "start") {
    const found = await system?.firstStart?.(subject, undefined, task.tracksCode);
    const firstStart = found ? { ...found, disturbedEvery: DISTURBED_EVERY } : null;
    return { firstStart, firstStartError: system?.firstStartError?.(subject) };
  }
  return surveyStep(task, system?.trials);
}
