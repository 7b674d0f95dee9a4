import { EXIT, type ExitCode } from "./exit-code.ts";
import { createStatusLine, type StatusLine } from "./status-line.ts";
import type { CliContext } from "./context.ts";

export interface Interrupt {
  readonly signal: AbortSignal;
  /** The exit code to use after an interruption, or null if there has been none. */
  readonly exitCode: ExitCode | null;
  readonly release: () => void;
}

/**
 * Turns the first SIGINT or SIGTERM into an abort signal. A second one ends the process immediately.
 *
 * @param takeOver removes the signal handlers that were installed before
 */
export function catchInterrupt(
  process: Pick<NodeJS.Process, "on" | "off">,
  takeOver: () => void = () => {},
): Interrupt {
  const controller = new AbortController();
  let exitCode: ExitCode | null = null;
  const stop = (code: ExitCode) => (): void => {
    exitCode = code;
    release();
    controller.abort();
  };
  const onSigint = stop(EXIT.sigint);
  const onSigterm = stop(EXIT.sigterm);
  function release(): void {
    process.off("SIGINT", onSigint);
    process.off("SIGTERM", onSigterm);
  }
  process.on("SIGINT", onSigint);
  process.on("SIGTERM", onSigterm);
  takeOver();
  return {
    signal: controller.signal,
    get exitCode() {
      return exitCode;
    },
    release,
  };
}

/**
 * Begins work that shows its progress on stderr and stops at Ctrl-C. `release` also erases the status line.
 */
export function beginProgress(
  { process, takeOver }: CliContext,
  logs?: Parameters<typeof createStatusLine>[1],
): Interrupt & StatusLine {
  const interrupt = catchInterrupt(process, takeOver);
  const status = createStatusLine(process.stderr, logs);
  const restoreSignals = interrupt.release;
  return Object.assign(interrupt, status, {
    release() {
      status.clear();
      restoreSignals();
    },
  });
}
