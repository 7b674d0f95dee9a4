/** The platform's clocks and event loop timers, as the system clock uses them. */
export interface ProcessTime {
  /** Returns monotonic time from an arbitrary origin, like `performance.now`. */
  monoMs(): number;
  /** Returns the wall time, like `Date.now`. */
  wallMs(): number;
  /**
   * Starts a timer like `setTimeout`, which may fire slightly early. Returns a handle for `stopTimer`. The
   * clock waits again if the time has not come, unless `ring` is called with `isForced`.
   */
  startTimer<Argument>(
    ring: (argument: Argument, isForced?: boolean) => void,
    delayMs: number,
    argument: Argument,
    keepsAlive: boolean,
  ): unknown;
  /** Cancels a timer. Has no effect if it has already fired. */
  stopTimer(handle: unknown): void;
  /** Calls back after all pending promise jobs have run. */
  afterPromises(callback: () => void): void;
  /** Calls back in the next turn of the event loop. Left out where there is no way to wait for one. */
  readonly nextTurn?: ((callback: () => void) => void) | undefined;
  /** Once a turn of the event loop has lasted this long, `giveWay` makes callers wait for the next one. */
  readonly turnMs: number;
  /** The number of waiting `giveWay` callers that resume in one turn. */
  readonly atOnce: number;
  /** Whether the clock gets a `running` view, which costs a heartbeat timer while it is in use. */
  readonly detectsBlocks?: boolean | undefined;
}

/**
 * The real time of this process, and the package's only access to it. Globals are looked up on each use, so
 * that a simulator or test can replace them.
 */
export const PROCESS_TIME: ProcessTime = {
  monoMs: () => performance.now(),
  wallMs: () => Date.now(),
  startTimer(ring, delayMs, argument, keepsAlive) {
    const handle = setTimeout(ring, delayMs, argument);
    // Outside Node.js the handle is a number, and timers keep nothing alive.
    if (!keepsAlive && typeof handle === "object") handle.unref();
    return handle;
  },
  stopTimer: (handle) => clearTimeout(handle as ReturnType<typeof setTimeout> | undefined),
  afterPromises: (callback) => process.nextTick(callback),
  get nextTurn() {
    return typeof setImmediate === "undefined"
      ? undefined
      : (callback: () => void) => void setImmediate(callback);
  },
  turnMs: 2,
  atOnce: 32,
  detectsBlocks: true,
};
