/**
 * Detects that every promise job has run.
 *
 * Node runs the queue of `process.nextTick` only when the queue of promise jobs is empty, and the other way
 * round. So a tick that is requested *from within a promise job* runs exactly when all promise jobs have run,
 * including those that they started. This is exact, and four to eight times as fast as `setImmediate`.
 *
 * The functions are stored when this module loads, before any tripwire replaces them.
 */
export interface Quiescence {
  /** Calls back outside of any promise job, once no promise job is left. */
  whenSettled(callback: () => void): void;
  /** Calls back after one turn of the event loop, so that timers, signals and output can run. */
  yieldToEventLoop(callback: () => void): void;
}

const nextTick = process.nextTick.bind(process) as (callback: () => void) => void;
const setImmediateNow = setImmediate;
const settled = Promise.resolve();

/** Whether a tick of `queueTick` was queued or has run since the kernel last looked. */
let hasTicked = false;

/** `process.nextTick` for code in a run. The next event waits for the tick, and for the promise jobs that it starts. */
export function queueTick(work: () => void): void {
  hasTicked = true;
  nextTick(() => {
    hasTicked = true;
    work();
  });
}

export function createQuiescence(): Quiescence {
  let callback: () => void = () => {};
  const askForTick = () => nextTick(look);
  function look(): void {
    if (!hasTicked) return callback();
    hasTicked = false;
    void settled.then(askForTick);
  }
  return {
    whenSettled(next) {
      callback = next;
      void settled.then(askForTick);
    },
    yieldToEventLoop(next) {
      setImmediateNow(next);
    },
  };
}
