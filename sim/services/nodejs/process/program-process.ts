import type { EventEmitter } from "node:events";
import type { Writable } from "node:stream";
import type { Environment } from "./environment.ts";

export type ExitCode = number | string | null | undefined;

/** The values of `--unhandled-rejections`. */
export const REJECTION_MODES = ["throw", "strict", "warn", "warn-with-error-code", "none"] as const;
export type RejectionMode = (typeof REJECTION_MODES)[number];
export const REJECTION_MODE = Symbol("unhandled rejections");

export interface ProgramProcess extends EventEmitter {
  readonly [REJECTION_MODE]?: RejectionMode;
  readonly pid: number;
  readonly argv: string[];
  readonly env: Environment;
  exitCode: ExitCode;
  /** True once the `exit` event has started. */
  _exiting: boolean;
  nextTick(work: () => void): void;
  reallyExit(code: ExitCode): never;
  emitWarning(warning: string | Error, ...rest: readonly unknown[]): void;
  readonly stdout: Writable;
  readonly stderr: Writable;
  readonly noDeprecation?: boolean;
  readonly throwDeprecation?: boolean;
  readonly traceDeprecation?: boolean;
  readonly traceProcessWarnings?: boolean;
}
