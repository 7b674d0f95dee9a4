/**
 * The view that code has of its operation: the clock, cancel token, scope and values.
 *
 * The same object is an effect's `env` and the `context` of `runEffect`. Passing it to a nested run makes
 * that run a child. Values are not copied, but looked up along the chain of contexts in O(depth).
 */
import type { Clock } from "@phyxius/clock";
import { requireDuration, requireFunction } from "@phyxius/clock/argument-checks";
import { shareClasses } from "@phyxius/clock/shared-classes";
import { type CancelToken, createOwnedCancelToken } from "./cancel-token.ts";
import type { Context } from "./context.ts";
import type { Finalizer, FinalizerScope } from "./finalizer-scope.ts";
import type { Operation } from "./operation.ts";
import { findOwn, listOwn, type OwnValues, setOwn } from "./own-values.ts";
import { isPromiseLike } from "./result.ts";

/** The argument of an effect's function. */
export interface EffectEnv extends Context {
  get<T = unknown>(this: void, key: string): T | undefined;
  readonly clock: Clock | undefined;
  /** The token that is cancelled when the operation is interrupted. */
  readonly cancel: CancelToken;
  /** The finalizers that run when the operation ends. */
  readonly scope: FinalizerScope;
  /** Returns a context for the same operation with one more value. This context is unchanged. */
  with<T>(this: void, key: string, value: T): EffectEnv;
  /** Milliseconds until the deadline of this operation or of one it is part of; `undefined` without any. */
  remainingMs(this: void): number | undefined;
}

/** The argument of `runEffect`'s function. Nested runs that receive it become children of this operation. */
export interface RunContext extends EffectEnv {
  /** Sets a value that is visible to this operation and its nested runs. */
  set(this: void, key: string, value: unknown): void;
  with<T>(this: void, key: string, value: T): RunContext;
  /**
   * Registers a finalizer. Finalizers run in reverse order when the operation ends, before the caller gets
   * the result.
   */
  defer(this: void, finalizer: Finalizer): void;
  /** Sets the operation's deadline to `ms` from now, unless it already has an earlier one. */
  timeout(this: void, ms: number): void;
  /** Runs a piece of work that must end within `ms`, as an operation nested in this one. */
  timeout<A>(this: void, ms: number, work: Work<A>): Promise<A>;
}

type Work<A> = ((context: RunContext) => Promise<A> | A) | PromiseLike<A>;

/** Overrides the operation's cancel token or scope for one part of the operation. */
interface Shield {
  readonly token: CancelToken | undefined;
  readonly scope: FinalizerScope | undefined;
}

interface NestingOperation extends Operation {
  /** Runs a function as a child of this operation, with a time limit of `timeoutMs`. */
  runWithin<A>(
    context: OperationContext,
    timeoutMs: number,
    fn: (context: OperationContext) => Promise<A> | A,
  ): Promise<A>;
}

export class OperationContext implements RunContext {
  // The fields use `declare` and assignment for speed, because every client operation has a context: see
  // `Operation`.
  declare readonly operation: NestingOperation;
  declare clock: Clock | undefined;
  declare private readonly outer: Context | undefined;
  declare private own: OwnValues | undefined;
  declare private shield: Shield | undefined;

  constructor(operation: NestingOperation, clock: Clock | undefined, outer: Context | undefined) {
    this.operation = operation;
    this.clock = clock;
    this.outer = outer;
    this.own = undefined;
    this.shield = undefined;
  }

  get cancel(): CancelToken {
    return this.shield?.token ?? this.operation.cancelToken;
  }

  get scope(): FinalizerScope {
    return this.shield?.scope ?? this.operation.scope;
  }

  get values(): ReadonlyMap<string, unknown> {
    const values = new Map(this.outer?.values);
    for (const { key, value } of listOwn(this.own)) values.set(key, value);
    return values;
  }

  // These getters return bound functions, so that `({ get, defer }) => ...` works. They are lazy because most
  // are rarely used.

  get get() {
    return <T = unknown>(key: string): T | undefined => this.find<T>(key);
  }

  get set() {
    return (key: string, value: unknown): void => this.keep(key, value);
  }

  get with() {
    return <T>(key: string, value: T): OperationContext => {
      const derived = this.derive();
      derived.keep(key, value);
      return derived;
    };
  }

  get remainingMs() {
    return (): number | undefined => this.operation.remainingMs();
  }

  get defer() {
    return (finalizer: Finalizer): void => {
      requireFunction("finalizer", finalizer);
      this.scope.push(finalizer);
    };
  }

  get timeout(): RunContext["timeout"] {
    return (<A>(ms: number, work?: Work<A>): Promise<A> | undefined => {
      if (work !== undefined) return this.runWithin(ms, work);
      requireDuration("ms", ms);
      this.operation.limit(this.waitClock(), ms);
      return undefined;
    }) as RunContext["timeout"];
  }

  /** Like `get`, without allocating a bound function. */
  find<T>(key: string): T | undefined {
    if (key === "clock") return this.clock as T | undefined;
    const found = findOwn(this.own, key);
    if (found !== undefined) return found.value as T;
    const { outer } = this;
    return outer instanceof OperationContext ? outer.find<T>(key) : outer?.get<T>(key);
  }

  private keep(key: string, value: unknown): void {
    if (key === "clock") this.clock = value as Clock | undefined;
    this.own = setOwn(this.own, key, value);
  }

  /**
   * This method is not `async`, because the wrapper promise would cause an unhandled rejection if the nested
   * run is interrupted.
   */
  private runWithin<A>(ms: number, work: Work<A>): Promise<A> {
    try {
      // Avoid an unhandled rejection if the operation ends without having awaited the promise.
      if (isPromiseLike(work)) work.then(undefined, ignore);
      requireDuration("ms", ms);
      const fn = isPromiseLike(work) ? async () => work : work;
      requireFunction("work", fn);
      return this.operation.runWithin(this, ms, fn);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  withScope(scope: FinalizerScope): OperationContext {
    const derived = this.derive();
    derived.shield = { token: this.shield?.token, scope };
    return derived;
  }

  /** Returns a context for code that must not be interrupted. Its cancel token is never cancelled. */
  shielded(): OperationContext {
    const derived = this.derive();
    const token = createOwnedCancelToken((kind) => this.operation.makeId(kind));
    derived.shield = { token, scope: this.shield?.scope };
    return derived;
  }

  get admitsChildren(): boolean {
    return this.shield?.token === undefined ? this.operation.admitsChildren : !this.operation.isEnded;
  }

  /** Returns the clock for waits, which defaults to a system clock. */
  waitClock(): Clock {
    return this.clock ?? this.operation.fallbackClock();
  }

  private derive(): OperationContext {
    const derived = new OperationContext(this.operation, this.clock, this);
    derived.shield = this.shield;
    return derived;
  }
}

shareClasses("effect", { OperationContext });

function ignore(): void {}
