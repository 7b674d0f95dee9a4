/** The CPU time that the test runner and its descendants have used since the last sample. */
export interface Sample<File> {
  /** Those that were running. */
  readonly files: readonly File[];
  readonly totalMs: number;
  /** Of each thread, with the processes that it has started and that still run. */
  readonly msByThread: ReadonlyMap<number, number>;
}

/**
 * A file gets the time of its thread. Linux does not say for whom the rest was used, such as that of V8's compilers or of a
 * process that has ended, so the files that ran meanwhile share it. With one worker, the times are exact.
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
