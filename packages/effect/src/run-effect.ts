import { InvalidArgumentError, type Clock } from "@phyxius/clock";
import { requireDuration, requireFunction } from "@phyxius/clock/argument-checks";
import type { Context } from "./context.ts";
import { EffectRun } from "./effect-run.ts";
import { EffectInterruptedError } from "./errors.ts";
import type { EmitFn } from "./events.ts";
import type { IdGenerator } from "./ids.ts";
import { OperationContext, type RunContext } from "./operation-context.ts";

export interface RunEffectOptions {
  readonly clock?: Clock | undefined;
  /** The context of the parent operation, or a plain context with initial values. */
  readonly context?: Context | undefined;
  readonly emit?: EmitFn | undefined;
  /**
   * After this long, the finalizers run and the promise rejects with a `TimeoutError`. With 0, the function
   * is never called. A nested operation is also bound by its parent's deadline.
   */
  readonly timeoutMs?: number | undefined;
  /** Makes the identifiers of this run and its children. A counter by default. */
  readonly generateId?: IdGenerator | undefined;
}

/**
 * Runs the function as an operation. The promise settles after its children have ended and its finalizers
 * have run. It rejects with the function's error, with a `TimeoutError` at the deadline, or with an
 * `InterruptedError` if the parent operation ends.
 */
export function runEffect<A>(
  fn: (context: RunContext) => Promise<A> | A,
  options?: RunEffectOptions,
): Promise<A> {
  // A fast path for calls without options. It avoids the `try`, which would keep V8 from inlining the call.
  if (options === undefined && typeof fn === "function")
    return new EffectRun<A>(undefined, undefined, undefined).start(fn, undefined);
  try {
    requireFunction("fn", fn);
    return startWith(fn, options ?? {});
  } catch (error) {
    return Promise.reject(error);
  }
}

function startWith<A>(fn: (context: RunContext) => Promise<A> | A, options: RunEffectOptions): Promise<A> {
  const { context: outer, timeoutMs, emit, generateId } = options;
  if (timeoutMs !== undefined) requireDuration("options.timeoutMs", timeoutMs);
  if (outer !== undefined && typeof outer?.get !== "function")
    throw new InvalidArgumentError("The argument must be a context", "options.context", outer);
  const clock = options.clock ?? outer?.get<Clock>("clock");
  if (!(outer instanceof OperationContext))
    return new EffectRun<A>(undefined, clock, outer, emit, generateId).start(fn, timeoutMs);
  if (!outer.admitsChildren) throw new EffectInterruptedError();
  return new EffectRun<A>(outer.operation, clock, outer, emit, generateId).start(fn, timeoutMs);
}
