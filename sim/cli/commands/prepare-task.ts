/**
 * Prepares a system of services in a worker, which then searches with its code compiled. The main thread finds the results on disk, and
 * so never loads the programs.
 */
import { SubjectFileError } from "../../engine/contract/subject-file.ts";
import type { FirstStart } from "../../engine/contract/system.ts";
import type { TrialScenario } from "../../engine/contract/trials.ts";
import { AbortedError } from "../../engine/kernel/kernel.ts";
import { findSubject, type Registry } from "../../engine/registry/registry.ts";
import { systemSubjectsOf, withSubjectFiles } from "../../engine/registry/with-files.ts";
import { usedEntries } from "../../services/nodejs/files/cached-result.ts";

export type PrepareTask = { readonly kind: "prepare" } & (
  | { readonly step: "load"; readonly file: string }
  | { readonly step: "start"; readonly subject: string }
  | {
      readonly step: "survey";
      readonly subject: string;
      readonly scenarios: readonly TrialScenario[];
      /** In real time. */
      readonly limitMs: number;
    }
);

export interface Prepared {
  /** The ids of what it has checked or written on disk. */
  readonly entries: readonly string[];
  /** Why the file cannot be used. */
  readonly problem?: string;
  readonly firstStart?: FirstStart | null;
  readonly firstStartError?: string | undefined;
  /** The time was over first. */
  readonly isCut?: boolean;
}

export async function prepare(task: PrepareTask, registry: Registry): Promise<Prepared> {
  usedEntries.clear();
  const found = await perform(task, registry).catch((error: unknown) => {
    if (error instanceof SubjectFileError) return { problem: error.message };
    if (error instanceof AbortedError) return { isCut: true };
    throw error;
  });
  return { entries: [...usedEntries], ...found };
}

async function perform(
  task: PrepareTask,
  registry: Registry,
): Promise<Pick<Prepared, "firstStart" | "firstStartError">> {
  if (task.step === "load") return systemSubjectsOf(registry, task.file).then(() => ({}));
  const { subject } = task;
  const system = findSubject((await withSubjectFiles(registry, [subject])).systems, subject)?.system;
  if (task.step === "start") {
    const firstStart = (await system?.firstStart?.(subject)) ?? null;
    return { firstStart, firstStartError: system?.firstStartError?.(subject) };
  }
  const endMs = performance.now() + task.limitMs;
  for (const scenario of task.scenarios)
    await system?.findPairs?.(subject, scenario, () => performance.now() > endMs);
  return {};
}
