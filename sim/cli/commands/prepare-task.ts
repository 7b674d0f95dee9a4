/**
 * Prepares the services under test in a worker thread, which keeps their compiled code for the search that
 * follows. The main thread reads the results from the disk cache, so it never has to load the programs.
 */
import { SubjectFileError } from "../../engine/contract/subject-file.ts";
import type { TrialScenario } from "../../campaign/trials/trials.ts";
import { AbortedError } from "../../engine/kernel/kernel.ts";
import { findSubject, type Registry } from "../../engine/registry/registry.ts";
import { systemSubjectsOf, withSubjectFiles } from "../../engine/registry/with-files.ts";
import type { Unchanged } from "../../services/machine-file/changes/held-pairs.ts";
import { usedEntries } from "../../services/nodejs/files/cached-result.ts";
import { hasUnknownInput, inputsSoFar } from "../../services/nodejs/files/inputs.ts";
import {
  DISTURBED_EVERY,
  type FirstStart,
  type ProgramSystem,
} from "../../services/machine-file/fit-plan.ts";

export type PrepareTask = { readonly kind: "prepare" } & (
  | { readonly step: "load"; readonly file: string }
  | { readonly step: "leader"; readonly subject: string }
  | { readonly step: "start"; readonly subject: string; readonly tracksCode: boolean }
  | {
      readonly step: "survey";
      readonly subject: string;
      readonly scenarios: readonly TrialScenario[];
      /** The wall-clock time limit for trying out the service's requests. */
      readonly limitMs: number;
      /** Whether some of the service's requests may be skipped in order to finish within `limitMs`. */
      readonly mayCut?: boolean;
      readonly tracksCode?: boolean;
      readonly onlyFirstPairs?: boolean | undefined;
    }
);

export interface Prepared {
  /** The ids of the disk cache entries that the task validated or wrote. */
  readonly entries: readonly string[];
  /** Whether the result is valid only for this command, so that later commands cannot reuse it. */
  readonly isTemporary?: boolean;
  readonly problem?: string;
  readonly firstStart?: (FirstStart & { readonly disturbedEvery: number }) | null;
  readonly firstStartError?: string | undefined;
  readonly hasLeader?: boolean | undefined;
  readonly isCut?: boolean;
  /** For each scenario that tests pairs of requests, the pairs that `--changed` skips. */
  readonly unchanged?: ReadonlyMap<TrialScenario, Unchanged>;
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
  const { tracksCode } = task;
  if (task.step === "start") {
    const found = await system?.firstStart?.(subject, undefined, tracksCode);
    const firstStart = found ? { ...found, disturbedEvery: DISTURBED_EVERY } : null;
    return { firstStart, firstStartError: system?.firstStartError?.(subject) };
  }
  const endMs = performance.now() + task.limitMs;
  const leftMs = (): number => endMs - performance.now();
  const mayCut = task.mayCut === true && endMs < Infinity;
  const options = { tracksCode, onlyFirstPairs: task.onlyFirstPairs, leftMs: mayCut ? leftMs : undefined };
  const unchanged = new Map<TrialScenario, Unchanged>();
  let isWhole = true;
  for (const scenario of task.scenarios) {
    const found = await system?.trials?.findPairs(subject, scenario, () => leftMs() < 0, options);
    if (typeof found !== "object" || !("pairs" in found)) continue;
    isWhole &&= found.isCut !== true;
    if (tracksCode !== true) continue;
    const { unchangedPairs } = await import("../../services/machine-file/changes/held-pairs.ts");
    unchanged.set(scenario, unchangedPairs(subject, found));
  }
  return { ...(tracksCode === true && { unchanged }), ...(!isWhole && { isTemporary: true }) };
}
