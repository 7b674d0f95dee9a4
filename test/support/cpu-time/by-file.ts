/** The CPU time that the test runner and its descendants have used since the last sample. */
export interface Sample<File> {
  /** The test files that were running during the sample. */
  readonly files: readonly File[];
  readonly totalMs: number;
  /** The CPU time of each thread, including its child processes that are still running. */
  readonly msByThread: ReadonlyMap<number, number>;
}

/**
 * Attributes CPU time to test files. A file is charged for its own thread. Linux does not attribute the rest,
 * such as the time of V8's compilers or of ended processes, so the files that ran meanwhile share it. With
 * one worker, the times are exact.
 */
export function cpuMsByFile<File>(
  samples: readonly Sample<File>[],
  threadOf: (file: File) => number | undefined,
): Map<File, number> {
  const costs = new Map<File, number>();
  for (const { files, totalMs, msByThread } of samples) {
    const ownMs = (file: File): number => msByThread.get(threadOf(file) ?? 0) ?? 0;
    const restMs = Math.max(0, totalMs - files.reduce((sum, file) => sum + ownMs(file), 0));
    for (const file of files) costs.set(file, (costs.get(file) ?? 0) + ownMs(file) + restMs / files.length);
  }
  return costs;
}
