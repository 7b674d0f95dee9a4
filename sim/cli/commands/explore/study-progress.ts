import { monotonicProgress } from "../../../campaign/search/monotonic-progress.ts";
import { sumOf } from "../../../engine/kernel/collections.ts";
import { type Control, partlyDone } from "../../../engine/threads/control.ts";
import { progressBar } from "../../progress.ts";

const REFRESH_MS = 500;

interface StudyProgress {
  readonly onProgress: (done: number, planned: number) => void;
  readonly onSearchProgress: (done: number, planned: number) => void;
  readonly stop: () => void;
}

/** Shows a study's progress. A task can take minutes, so the workers are also polled while tasks run. */
export function showStudyProgress(
  { control, slotCount }: { readonly control: Control; readonly slotCount: number },
  show: (text: string) => void,
): StudyProgress {
  const startedMs = performance.now();
  let runs = { done: 0, planned: 0 };
  const monotonic = monotonicProgress();
  function refresh(): void {
    if (runs.done === runs.planned) return;
    const { seedsDone, seedsPartlyDone } = monotonic({
      seedsDone: runs.done + sumOf(control.allProgress(), ({ doneCount }) => doneCount),
      seedsPartlyDone: partlyDone(control, slotCount),
    });
    const bar = progressBar({
      seedsDone,
      seedsPartlyDone,
      seedsTotal: runs.planned,
      elapsedMs: performance.now() - startedMs,
    });
    show(`${bar}${seedsDone} of ${runs.planned} runs`);
  }
  const timer = setInterval(refresh, REFRESH_MS);
  return {
    onProgress(done, planned) {
      runs = { done, planned };
      if (done === planned) show(`${done} of ${planned} runs`);
      else if (done > 0) refresh();
    },
    onSearchProgress: (done, planned) => show(`${done} of ${planned} safe loads`),
    stop: () => clearInterval(timer),
  };
}
