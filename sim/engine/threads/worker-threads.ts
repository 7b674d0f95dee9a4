import { Tinypool, type TinypoolWorker } from "tinypool";
// oxlint-disable-next-line import/no-unassigned-import -- Threads inherit what it chooses.
import "../files/disk-cache-settings.ts";
// oxlint-disable-next-line import/no-unassigned-import -- Threads share its memory.
import "../files/full-disk.ts";
import { WorkerStartError } from "./worker-start-error.ts";

/** Threads that perform several tasks at once. The tasks may end in any order. */
export interface WorkerThreads<Task, Result> {
  readonly slotCount: number;
  /**
   * @param signal ends the thread that performs the task, because code that never yields cannot be stopped in
   *   any other way
   * @throws WorkerStartError if the threads cannot be started; all other tasks then reject too
   */
  perform(task: Task, signal?: AbortSignal): Promise<Result>;
  close(): Promise<void>;
}

/**
 * A run allocates about 10 MB. With space for several runs, a run's objects die before the garbage collector
 * would promote them.
 */
const YOUNG_GENERATION_MB = 192;

const deaths = new WeakSet<Error>();

/**
 * Whether a task was rejected because its thread died, for example out of memory, and not because it threw.
 */
export function isDeath(error: unknown): error is Error {
  return error instanceof Error && deaths.has(error);
}

/**
 * Starts worker threads. They load their code at once, so a caller that knows their number can start them
 * before anything else.
 *
 * @param entry a module whose default export performs a task; it must be built JavaScript
 * @param setup passed to every thread as the second element of its `workerData`
 */
export function startThreads<Task, Result>(
  entry: URL,
  threadCount: number,
  setup: unknown,
): WorkerThreads<Task, Result> {
  const pool = new Tinypool({
    filename: entry.href,
    minThreads: threadCount,
    maxThreads: threadCount,
    workerData: setup,
    resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MB },
  });
  const watched = new WeakSet<TinypoolWorker>();
  const open = new Set<(error: Error) => void>();
  let startError: WorkerStartError | null = null;
  let closing: Promise<void> | undefined;

  /**
   * Watches a thread. The pool does not notice a thread that ends without an error, as with `process.exit`,
   * or one that never becomes ready. Tasks would then wait forever.
   */
  function watch(thread: TinypoolWorker): void {
    // The pool awaits a thread's exit with `events.once`. If the thread fails instead, `once` calls
    // `removeListener`, which the pool's threads lack, and the process would end with a TypeError.
    Object.assign(thread, { removeListener: () => thread });
    let isReady = false;
    let hasFailed = false;
    thread.once("message", () => (isReady = true));
    thread.once("error", (error) => {
      hasFailed = true;
      if (error instanceof Error) deaths.add(error);
      if (!isReady && closing === undefined) giveUp(new WorkerStartError(entry, error));
    });
    thread.once("exit", (code) => {
      if (closing !== undefined || hasFailed) return;
      thread.emit("error", new Error(`it ended itself, with code ${code}`));
    });
  }

  function watchNew(): void {
    for (const thread of pool.threads) {
      if (watched.has(thread)) continue;
      watched.add(thread);
      watch(thread);
    }
  }

  function giveUp(error: WorkerStartError): void {
    startError ??= error;
    for (const reject of open) reject(startError);
    open.clear();
  }

  watchNew();
  // The pool replaces a thread that dies while idle. If a thread dies while it works, its task is rejected.
  pool.on("error", watchNew);

  return {
    slotCount: threadCount,
    perform(task, signal) {
      if (startError !== null) return Promise.reject(startError);
      return new Promise((resolve, reject) => {
        open.add(reject);
        const done = pool.run(task, signal === undefined ? {} : { signal }) as Promise<Result>;
        done.then(resolve, reject).finally(() => open.delete(reject));
        watchNew();
      });
    },
    // Ignore errors: a thread that fails while it is being terminated is gone anyway.
    close: () => (closing ??= pool.destroy().catch(() => undefined)),
  };
}

/**
 * Performs tasks in order, one at a time in each slot.
 *
 * @param signal once it is aborted, no further task starts, and a task that fails counts as stopped
 * @returns the result of each task that has begun, or undefined if it was stopped
 */
export async function performAll<Task, Result>(
  tasks: Iterable<Task>,
  { slotCount }: { readonly slotCount: number },
  signal: AbortSignal | undefined,
  perform: (task: Task, slot: number) => Promise<Result>,
): Promise<(Result | undefined)[]> {
  const results: (Result | undefined)[] = [];
  const waiting = tasks[Symbol.iterator]();
  const isStopped = (): boolean => signal?.aborted === true;
  async function work(slot: number): Promise<void> {
    for (let next = waiting.next(); next.done !== true && !isStopped(); next = waiting.next()) {
      const index = results.push(undefined) - 1;
      try {
        results[index] = await perform(next.value, slot);
      } catch (error) {
        if (!isStopped()) throw error;
      }
    }
  }
  await Promise.all(Array.from({ length: slotCount }, (_, slot) => work(slot)));
  return results;
}
