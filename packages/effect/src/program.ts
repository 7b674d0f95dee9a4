/**
 * The instructions that effects are made of. An effect is a description; a `FiberRuntime` carries it out.
 */
import { interruptedFailure } from "./errors.ts";
import type { EffectEnv, OperationContext } from "./operation-context.ts";
import { type Cause, type Result, err } from "./result.ts";
import type { Operation } from "./operation.ts";

/** The outcome of a fiber or of one step. Interruption is not an error, so it is never caught or retried. */
export type Exit = Result<unknown, unknown> | typeof INTERRUPTED;

export const INTERRUPTED = { _tag: "Interrupted" } as const;

export type EffectFn<E, A> = (env: EffectEnv) => Promise<Result<E, A>> | Promise<A> | Result<E, A> | A;

/** Starts a wait, and calls `resume` once when it ends. May return a function that abandons the wait. */
export type StartWait = (
  fiber: Operation,
  context: OperationContext,
  resume: (exit: Exit) => void,
) => (() => void) | undefined;

export type Program =
  /** Yields a known result. */
  | { readonly kind: "done"; readonly result: Result<unknown, unknown> }
  /** Calls a user's function. */
  | { readonly kind: "call"; readonly fn: (env: EffectEnv) => unknown }
  /** Waits for a callback. */
  | { readonly kind: "wait"; readonly start: StartWait }
  /** Runs a program, then continues with the program that `next` returns for its result. */
  | { readonly kind: "then"; readonly source: Program; readonly next: Continue }
  /** Runs a program in a context derived from the current one. */
  | {
      readonly kind: "within";
      readonly source: Program;
      readonly derive: (context: OperationContext) => OperationContext;
    }
  /**
   * Runs a program with its own finalizers. They move to the outer scope on success, and run at once
   * otherwise.
   */
  | { readonly kind: "scoped"; readonly source: Program }
  /** Runs the clean-up if the source is interrupted. */
  | { readonly kind: "onInterrupt"; readonly source: Program; readonly cleanup: () => Program }
  /**
   * Acquires, uses and releases a resource. Acquire and release cannot be interrupted, and every successful
   * acquire is released.
   */
  | {
      readonly kind: "bracket";
      readonly acquire: Program;
      readonly use: (resource: unknown) => Program;
      readonly release: (resource: unknown, cause: Cause) => Program;
    };

/**
 * Returns the program to run after a result, or `undefined` to keep the result. An exception becomes a
 * defect.
 */
export type Continue = (result: Result<unknown, unknown>, context: OperationContext) => Program | undefined;

export function done(result: Result<unknown, unknown>): Program {
  return { kind: "done", result };
}

export function wait(start: StartWait): Program {
  return { kind: "wait", start };
}

export function andThen(source: Program, next: Continue): Program {
  return { kind: "then", source, next };
}

export function exitToResult(exit: Exit): Result<unknown, unknown> {
  return exit._tag === "Interrupted" ? err(interruptedFailure()) : exit;
}

export function causeOf(exit: Exit): Cause {
  if (exit._tag === "Ok") return "ok";
  return exit._tag === "Err" ? "error" : "interrupted";
}
