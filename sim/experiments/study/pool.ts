/** Performs several tasks at once. They may end in any order. */
export interface StudyPool<Task, Result> {
  readonly slotCount: number;
  /** @param signal ends the task */
  perform(task: Task, signal?: AbortSignal): Promise<Result>;
  close(): Promise<void>;
}

/**
 * Performs every task, and reports the results in the order of the tasks.
 *
 * @param signal starts no further task, and ends those under way
 * @returns the results in the order of the tasks, up to the first one that was not finished
 */
export async function performAll<Task, Result>(
  pool: StudyPool<Task, Result>,
  tasks: readonly Task[],
  onResult: (result: Result, index: number) => void = () => undefined,
  signal?: AbortSignal,
): Promise<Result[]> {
  const done = new Map<number, Result>();
  const results: Result[] = [];
  let next = 0;
  const isStopped = (): boolean => signal?.aborted === true;
  const tell = (): void => {
    for (let index = results.length; done.has(index); index++) {
      const result = done.get(index) as Result;
      done.delete(index);
      results.push(result);
      onResult(result, index);
    }
  };
  const work = async (): Promise<void> => {
    while (next < tasks.length && !isStopped()) {
      const index = next++;
      try {
        done.set(index, await pool.perform(tasks[index] as Task, signal));
      } catch (error) {
        if (!isStopped()) throw error;
        return;
      }
      tell();
    }
  };
  await Promise.all(Array.from({ length: pool.slotCount }, work));
  return results;
}
