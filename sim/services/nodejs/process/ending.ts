export interface Ending {
  /** The exit code, or null if a signal ended the program. */
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  /** The uncaught error that ended the program, if any. */
  readonly error?: unknown;
}

export interface EndOfProgram {
  /** Ends the program immediately. Its code may keep running, but no longer has any effect. */
  exit(code: number): void;
  /** Ends the program because it used a feature that cannot be simulated. */
  refuse(error: unknown): void;
  signal(signal: NodeJS.Signals): void;
  /** Ends the program with SIGABRT, which it cannot handle. */
  abort(): void;
  fail(error: unknown, origin: NodeJS.UncaughtExceptionOrigin): void;
  reject(reason: unknown, promise: Promise<unknown>): void;
  /** Emits `rejectionHandled` for a rejected promise that got a handler late. */
  handle(promise: Promise<unknown>): void;
  /**
   * Called when the event loop is empty. The program exits unless a `beforeExit` listener starts more work.
   */
  idle(): void;
}
