import { InvalidArgumentError } from "@phyxius/clock";
import { requireDuration, requireFunction } from "@phyxius/clock/argument-checks";
import { allProgram, raceProgram, type Branch } from "./concurrency.ts";
import { EffectImpl, asEffect, implementationOf, programOf } from "./effect.ts";
import { standaloneFiber } from "./fiber.ts";
import { type EffectFn, done } from "./program.ts";
import { type Cause, type Result, err, isPromiseLike, ok } from "./result.ts";
import { sleepProgram } from "./retry.ts";
import type { EffectEnv } from "./operation-context.ts";
import type { Effect, EffectOptions, Fiber } from "./types.ts";

/**
 * Creates an effect that calls a function. The function may return a `Result` or a plain value, or a promise
 * of either, and a thrown error becomes an `Err`. An interrupted effect does not wait for the function, which
 * learns of it through `env.cancel` and through nested runs that reject.
 */
export function effect<E, A>(
  fn: (env: EffectEnv) => Promise<Result<E, A>> | Result<E, A>,
  options?: EffectOptions,
): Effect<E, A>;
export function effect<A>(
  fn: (env: EffectEnv) => Promise<A> | A,
  options?: EffectOptions,
): Effect<unknown, A>;
export function effect<E, A>(fn: EffectFn<E, A>, options?: EffectOptions): Effect<E, A> {
  return new EffectImpl(fn, options?.emit);
}

export function succeed<A>(value: A, options?: EffectOptions): Effect<never, A> {
  return new EffectImpl<never, A>(done(ok(value)), options?.emit);
}

export function fail<E>(error: E, options?: EffectOptions): Effect<E, never> {
  return new EffectImpl<E, never>(done(err(error)), options?.emit);
}

/** Waits for a promise, or calls a function that makes one. A rejection is the effect's error. */
export function fromPromise<A>(
  promise: PromiseLike<A> | (() => PromiseLike<A>),
  options?: EffectOptions,
): Effect<unknown, A> {
  if (typeof promise === "function") return valueEffect(promise, options);
  if (!isPromiseLike(promise))
    throw new InvalidArgumentError("The value must be a promise", "promise", promise);
  // Avoid an unhandled rejection if the promise rejects before the effect is run.
  promise.then(undefined, () => {});
  return valueEffect(() => promise, options);
}

function valueEffect<A>(fn: () => PromiseLike<A>, options: EffectOptions | undefined): Effect<unknown, A> {
  const promise = async (): Promise<Result<unknown, A>> => {
    try {
      return ok(await fn());
    } catch (error) {
      return err(error);
    }
  };
  return new EffectImpl(promise, options?.emit);
}

/** Waits on the environment's clock, or not at all for zero. An interruption cancels the timer. */
export function sleep(ms: number, options?: EffectOptions): Effect<never, void> {
  requireDuration("ms", ms);
  return new EffectImpl<never, void>(sleepProgram(ms), options?.emit);
}

/** Runs the effects concurrently and returns their values in order. The first error interrupts the rest. */
export function all<E, A>(effects: readonly Effect<E, A>[], options?: EffectOptions): Effect<E, A[]>;
export function all<const T extends readonly Effect<unknown, unknown>[]>(
  effects: T,
  options?: EffectOptions,
): Effect<ErrorOf<T[number]>, { -readonly [K in keyof T]: ValueOf<T[K]> }>;
export function all(
  effects: readonly Effect<unknown, unknown>[],
  options?: EffectOptions,
): Effect<unknown, unknown> {
  return new EffectImpl(allProgram(branchesOf(effects)), options?.emit);
}

/**
 * Runs the effects concurrently. The first to finish wins, with a value or an error, and the others are
 * interrupted.
 */
export function race<T extends readonly Effect<unknown, unknown>[]>(
  effects: T,
  options?: EffectOptions,
): Effect<ErrorOf<T[number]>, ValueOf<T[number]>> {
  return new EffectImpl(raceProgram(branchesOf(effects)), options?.emit);
}

/**
 * Acquires a resource, uses it, and releases it exactly once, however the use ends. Acquire and release
 * cannot be interrupted: an interruption during either takes effect right after it.
 */
export function acquireUseRelease<E1, R, E2, A>(
  acquire: Effect<E1, R>,
  use: (resource: R) => Effect<E2, A>,
  release: (resource: R, cause: Cause) => Effect<unknown, unknown>,
  options?: EffectOptions,
): Effect<E1 | E2, A> {
  const acquireProgram = implementationOf("acquire", acquire).program;
  requireFunction("use", use);
  requireFunction("release", release);
  return new EffectImpl(
    {
      kind: "bracket",
      acquire: acquireProgram,
      use: (resource) => programOf(use(resource as R)),
      release: (resource, cause) => programOf(release(resource as R, cause)),
    },
    options?.emit,
  );
}

/** Wraps work that is already running in a fiber handle, given its promise and a function that cancels it. */
export function createFiber<E, A>(promise: Promise<Result<E, A>>, cancel: () => void): Fiber<E, A> {
  if (!isPromiseLike(promise))
    throw new InvalidArgumentError("The value must be a promise", "promise", promise);
  requireFunction("cancel", cancel);
  return standaloneFiber(promise, cancel, asEffect);
}

export type ErrorOf<T> = T extends Effect<infer E, unknown> ? E : never;
export type ValueOf<T> = T extends Effect<unknown, infer A> ? A : never;

function branchesOf(effects: unknown): Branch[] {
  if (!Array.isArray(effects))
    throw new InvalidArgumentError("The argument must be an array", "effects", effects);
  return effects.map((item, index) => implementationOf(`effects[${index}]`, item));
}
