import { shareClasses } from "@phyxius/clock/shared-classes";
import { type Err, type Result, defect, err, isDefect } from "./result.ts";

/** The failure of `Effect.timeout`. */
export interface Timeout {
  readonly _tag: "Timeout";
}

/** The error in the result of an interrupted effect. */
export interface Interrupted {
  readonly _tag: "Interrupted";
}

/** Thrown by `run` and `runEffect` when the time was up. */
export class EffectTimeoutError extends Error {
  readonly _tag = "Timeout";
  readonly timeoutMs: number | undefined;

  constructor(timeoutMs?: number) {
    super(timeoutMs === undefined ? "Effect timed out" : `Effect timed out after ${timeoutMs}ms`);
    this.name = "TimeoutError";
    this.timeoutMs = timeoutMs;
  }
}

/** Thrown by `run` and `runEffect` when the operation, or one it belongs to, was interrupted. */
export class EffectInterruptedError extends Error {
  readonly _tag = "Interrupted";

  constructor() {
    super("Effect was interrupted");
    this.name = "InterruptedError";
  }
}

/** Thrown by `run` when an effect fails with a value that is not an `Error`. `failure` holds that value. */
export class EffectFailureError extends Error {
  readonly failure: unknown;

  constructor(failure: unknown) {
    super(textOf(failure));
    this.name = "EffectFailureError";
    this.failure = failure;
  }
}

shareClasses("effect", { EffectTimeoutError, EffectInterruptedError, EffectFailureError });

/** Returns `{ _tag: "Timeout" }`, with `timeoutMs` as a non-enumerable property. */
export function timeoutFailure(timeoutMs: number): Timeout {
  const failure: Timeout = { _tag: "Timeout" };
  Object.defineProperty(failure, "timeoutMs", { value: timeoutMs });
  return failure;
}

export function interruptedFailure(): Interrupted {
  return { _tag: "Interrupted" };
}

/**
 * The errors that `run` threw for a failure. They do not count as defects when an enclosing effect catches
 * them.
 */
const thrownFailures = new WeakSet<Error>();

export function toThrown(result: Err<unknown>): Error {
  const error = toError(result.error);
  if (!isDefect(result)) thrownFailures.add(error);
  return error;
}

/**
 * Converts a caught error to an `Err`. It is marked as a defect (an unexpected exception), unless a nested
 * `run` threw it to report an ordinary failure.
 */
export function caught(error: unknown): Result<unknown, never> {
  return error instanceof Error && thrownFailures.has(error) ? err(error) : defect(error);
}

function toError(error: unknown): Error {
  if (error instanceof Error) return error;
  const tag = typeof error === "object" && error !== null && "_tag" in error ? error._tag : undefined;
  if (tag === "Timeout") return new EffectTimeoutError((error as { timeoutMs?: number }).timeoutMs);
  if (tag === "Interrupted") return new EffectInterruptedError();
  return new EffectFailureError(error);
}

function textOf(value: unknown): string {
  if (typeof value !== "object" || value === null) return String(value);
  if ("message" in value && typeof value.message === "string") return value.message;
  try {
    return JSON.stringify(value) ?? Object.prototype.toString.call(value);
  } catch {
    return Object.prototype.toString.call(value);
  }
}
