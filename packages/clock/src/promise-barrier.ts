/**
 * Captured when the module loads, because a simulator may later block `process.nextTick`. It is not a source
 * of time.
 */
const nextTick =
  typeof process === "object" && typeof process.nextTick === "function"
    ? (process.nextTick.bind(process) as (callback: () => void) => void)
    : afterThisTask;

/** The fallback outside Node.js. A message is a separate task, so it runs only after all promise jobs. */
function afterThisTask(callback: () => void): void {
  const { port1, port2 } = new MessageChannel();
  port1.addEventListener("message", () => {
    port1.close();
    callback();
  });
  port1.start();
  port2.postMessage(null);
}

/**
 * Resolves when all pending promise callbacks have run, including any that they trigger.
 *
 * Once Node.js is running promise jobs, it drains them all before the `nextTick` queue. The first `await`
 * enters a promise job, so the tick runs exactly when none is left. Scheduled from synchronous code, it would
 * run before the first job.
 */
export async function promiseBarrier(): Promise<void> {
  await Promise.resolve();
  await new Promise<void>((resolve) => nextTick(resolve));
}
