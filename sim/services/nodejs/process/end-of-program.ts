/**
 * Reproduces the ways in which a Node program ends: an empty event loop, `process.exit`, a signal, or an
 * uncaught error.
 */
import { inspect } from "node:util";
import { MachineStopped } from "../../../engine/world/machines/hooks.ts";
import { runTicks } from "../internals.ts";
import { type ProgramInstance, nextTurn } from "../program-instance.ts";
import { captureOf } from "./process.ts";
import { type ProgramProcess, REJECTION_MODE } from "./program-process.ts";
import { osConstants } from "../host/constants.ts";
import type { Ending, EndOfProgram } from "./ending.ts";

const SIGNAL_NUMBERS: Readonly<Record<string, number>> = osConstants.signals;
/** The operating system keeps only the low byte of an exit code. */
const CODE_BITS = 0xff;
const UNCAUGHT = 1;
const HANDLER_FAILED = 7;
const NEVER_EVALUATED = 13;
const MAJOR_VERSION = Number.parseInt(process.versions.node, 10);

export interface EndOptions {
  readonly instance: ProgramInstance;
  readonly process: () => ProgramProcess;
  /** Whether all top-level awaits of the program have finished. */
  readonly isEvaluated: () => boolean;
  readonly ended: (ending: Ending) => void;
}

export function createEndOfProgram({ instance, process, isEvaluated, ended }: EndOptions): EndOfProgram {
  let hasEmittedBeforeExit = false;

  function exit(code: number, error?: unknown): void {
    if (instance.isOver) return;
    // A worker thread's error is not printed, because its parent receives it as an event.
    if (error !== undefined && instance.mainThread === instance)
      process().stderr.write(`Uncaught ${inspect(error)}\n`);
    ended({ code: code & CODE_BITS, signal: null, ...(error !== undefined && { error }) });
  }

  function emitExit(code: number | string): void {
    const own = process();
    if (own._exiting) return;
    own._exiting = true;
    own.emit("exit", code);
  }

  /** @returns whether the event had a listener. If a listener throws, the program exits immediately. */
  function emitError(event: string, error: unknown, origin: unknown): boolean {
    try {
      const capture = event === "uncaughtException" ? captureOf(process()) : undefined;
      if (capture === undefined) return process().emit(event, error, origin);
      capture(error);
    } catch (thrown) {
      if (!(thrown instanceof MachineStopped)) exit(HANDLER_FAILED, thrown);
    }
    return true;
  }

  /** Ends the program because its event loop is empty. */
  function endByItself(): void {
    const usual = isEvaluated() ? 0 : NEVER_EVALUATED;
    // Before Node 22, `exit` listeners received 0 instead of the code for an unsettled top-level await.
    const reportedCode = MAJOR_VERSION < 22 ? 0 : usual;
    try {
      emitExit(process().exitCode ?? reportedCode);
      // Promise jobs queued by the `exit` listeners still run.
      if (!instance.isOver) runTicks();
    } catch (error) {
      own.fail(error, "uncaughtException");
    }
    if (!instance.isOver) exit(Number(process().exitCode ?? usual));
  }

  const own: EndOfProgram = {
    exit: (code) => exit(code),
    refuse: (error) => exit(UNCAUGHT, error),
    signal(signal) {
      instance.enter(() => {
        const hasListener = signal !== "SIGKILL" && process().emit(signal, signal, SIGNAL_NUMBERS[signal]);
        if (!hasListener && !IGNORED_BY_DEFAULT.has(signal)) ended({ code: null, signal });
      });
    },
    abort: () => void (!instance.isOver && ended({ code: null, signal: "SIGABRT" })),
    fail(error, origin) {
      if (instance.isOver || error instanceof MachineStopped) return;
      emitError("uncaughtExceptionMonitor", error, origin);
      if (instance.isOver || emitError("uncaughtException", error, origin)) return;
      try {
        if (!process()._exiting) process().exitCode = UNCAUGHT;
        emitExit(UNCAUGHT);
      } catch {
        // Ignore errors from `exit` listeners. The program exits with the original error.
      }
      exit(Number(process().exitCode ?? UNCAUGHT), error);
    },
    reject(reason, promise) {
      if (instance.isOver || reason instanceof MachineStopped) return;
      const mode = process()[REJECTION_MODE] ?? "throw";
      const raise = (): void =>
        own.fail(isErrorLike(reason) ? reason : rejectionError(reason), "unhandledRejection");
      if (mode === "strict") raise();
      if (instance.isOver) return;
      try {
        if (process().emit("unhandledRejection", reason, promise) && mode !== "warn") return;
      } catch (thrown) {
        own.fail(thrown, "uncaughtException");
        return;
      }
      if (mode === "throw") raise();
      else if (mode !== "none")
        process().emitWarning(
          isErrorLike(reason) ? String(reason.stack) : nameOf(reason),
          "UnhandledPromiseRejectionWarning",
        );
      if (mode === "warn-with-error-code") process().exitCode = UNCAUGHT;
    },
    handle(promise) {
      if (!instance.isOver) process().emit("rejectionHandled", promise);
    },
    idle() {
      if (hasEmittedBeforeExit || instance.isOver) return;
      hasEmittedBeforeExit = true;
      nextTurn(instance, () => {
        if (!instance.isIdle) {
          hasEmittedBeforeExit = false;
          return;
        }
        // Schedule the exit check first, so that it runs before any work that `beforeExit` listeners
        // schedule.
        nextTurn(instance, () => {
          hasEmittedBeforeExit = false;
          if (instance.isIdle) endByItself();
        });
        process().emit("beforeExit", process().exitCode ?? 0);
      });
    },
  };
  return own;
}

/** The signals that are ignored if the program has no listener for them. */
const IGNORED_BY_DEFAULT: ReadonlySet<string> = new Set(["SIGCHLD", "SIGCONT", "SIGURG", "SIGWINCH"]);

const isErrorLike = (reason: unknown): reason is Error =>
  typeof reason === "object" && reason !== null && Object.hasOwn(reason, "stack");

function rejectionError(reason: unknown): Error {
  const error = new Error(
    "This error originated either by throwing inside of an async function without a catch block, or by rejecting a " +
      `promise which was not handled with .catch(). The promise rejected with the reason "${nameOf(reason)}".`,
  );
  return Object.assign(error, { name: "UnhandledPromiseRejection", code: "ERR_UNHANDLED_REJECTION" });
}

/** Describes a value as V8 does in error messages, without calling the object's `toString`. */
function nameOf(value: unknown): string {
  if (typeof value !== "object" || value === null) return String(value);
  return `#<${(Object.getPrototypeOf(value) as object | null)?.constructor?.name ?? "Object"}>`;
}
