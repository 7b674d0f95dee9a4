import { createQuiescence } from "../kernel/quiescence.ts";

/**
 * Detects promises that were rejected and never handled. Node reports them only when the queues of ticks and
 * promise jobs are empty, which is when a run yields to the event loop.
 *
 * @returns a function that stops watching, after one more turn of the event loop for the last reports
 */
export function watchRejections(onRejection: (reason: unknown) => void): () => Promise<void> {
  // A test runner has listeners of its own, which would report the same errors again.
  const others = process.listeners("unhandledRejection");
  process.removeAllListeners("unhandledRejection");
  process.on("unhandledRejection", onRejection);
  return async () => {
    // A test suite may have replaced the global function by a fake one.
    await new Promise<void>((resolve) => createQuiescence().yieldToEventLoop(resolve));
    process.off("unhandledRejection", onRejection);
    for (const listener of others) process.on("unhandledRejection", listener);
  };
}
