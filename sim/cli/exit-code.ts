/**
 * The process exit codes. They are documented in the help, and must not change because scripts rely on them.
 */
export const EXIT = {
  /** No unexpected violation. */
  ok: 0,
  /** An unexpected violation, a run that could not finish, or a run that was not deterministic. */
  violation: 1,
  /**
   * Bad arguments or files, a time budget that ran out before any test, or a passing campaign whose report
   * was not written.
   */
  usage: 2,
  /** `check` or `merge --base` could not decide within its budget. */
  unknown: 3,
  /** A bug in cache-sim itself. */
  internal: 70,
  /** Interrupted by Ctrl-C. The results so far were printed. */
  sigint: 130,
  /** The reader closed the output pipe, as with `| head`. */
  sigpipe: 141,
  sigterm: 143,
} as const;

export type ExitCode = (typeof EXIT)[keyof typeof EXIT];
