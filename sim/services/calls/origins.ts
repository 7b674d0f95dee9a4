/**
 * Finds a call's origin (its source line and operation) without knowing any client library.
 *
 * Forward tracking: each promise records the user code that was on the stack at its creation, or inherits the
 * origin of the running promise job. This works across `await` and ORMs, but fails if a pool or batch sends
 * one caller's request during another's work.
 *
 * Backward correction: however a request was queued, its response settles its caller's promise, which
 * corrects the forward guess.
 *
 * A lazy query creates no promise until it starts. It takes the origin of the code that starts it, unless its
 * library reports its creation to `lazyQuery`.
 *
 * This uses V8's promise hooks, because `async_hooks` would add frames to the stack traces that programs
 * print.
 */
import { promiseHooks } from "node:v8";
import type { SourceLine } from "../../engine/contract/call.ts";
import { memoized } from "../../engine/kernel/collections.ts";
import type { Kernel } from "../../engine/kernel/kernel.ts";
import type { QueryStart, QueryTarget } from "../nodejs/net/wiretap.ts";
import { runningInstance } from "../nodejs/program-instance.ts";
import { Batch } from "./batch.ts";
import type { Attribution, LiveCall, Origin, Scope } from "./live-call.ts";
import { UserStacks } from "./user-stack.ts";

const UNKNOWN: Origin = { operation: null, parent: null, stack: [], order: 0, isInLibrary: true };

const NO_CALLS: readonly LiveCall[] = [];

const isSameScope = (a: Scope, b: Scope): boolean => a.operation === b.operation && a.parent === b.parent;
const isSame = (a: Origin, b: Origin): boolean => isSameScope(a, b) && a.stack[0] === b.stack[0];

/**
 * Whether control has merely returned from `inner` to its caller `outer`, as when a handler returns to a
 * middleware's `next()`.
 */
const isBackFrom = (inner: Origin, outer: Origin): boolean =>
  isSameScope(inner, outer) && inner.stack.findIndex((line) => line === outer.stack[0]) > 0;

/** The latest known origin of one activity on one machine, and when it was recorded. */
interface Context {
  scope: Scope;
  entry: Origin;
  atUs: number;
}

/** Creates an origin that has an operation and a parent call, but no stack. */
const originIn = (operation: string | null, parent: LiveCall | null): Origin => ({
  operation,
  parent,
  stack: UNKNOWN.stack,
  order: 0,
  isInLibrary: true,
});

export interface OriginOptions {
  readonly kernel: Kernel;
  readonly isOperation: (label: string) => boolean;
  readonly hasUserCode: (machine: string) => boolean;
  readonly nextOrder: () => number;
  /**
   * Called before an origin is looked up, so that sockets can first report the bytes that the program has
   * read.
   */
  readonly catchUp: () => void;
}

export class Origins {
  /** Removes the promise hooks. Null while origin tracking is off. */
  private stopHooks: (() => void) | null = null;
  private readonly options: OriginOptions;
  private readonly stacks = new UserStacks();
  private readonly ofPromise = new WeakMap<object, Origin>();
  /** The saved contexts by machine and activity, for work that a timer resumes later. */
  private readonly resumable = new Map<string | undefined, Map<string | null, Context>>();
  /** The context of the current kernel event. */
  private context: Context = { scope: UNKNOWN, entry: UNKNOWN, atUs: -1 };
  private event = -1;
  /** The origin of the promise whose job is running. */
  private job: Origin | undefined;
  /**
   * The current operation and request, outside of promise jobs. `entry` is where the user's code last called
   * a library.
   */
  private scope: Scope = UNKNOWN;
  private entry = UNKNOWN;
  /** The latest `entry` that was taken from a promise job. */
  private kept = UNKNOWN;
  /** Where the user's code last ran in the current promise job. */
  private latest = UNKNOWN;
  /**
   * The calls that have just ended. `settled` holds the origins of the promises that have settled since then.
   */
  private ended: readonly LiveCall[] = [];
  private settled: Origin[] = [];
  /** The batches that have begun in the current kernel event, by transaction. */
  private readonly batches = new Map<unknown, Batch>();
  /** The line that is starting a lazy query in the current promise job, and the origin for its promises. */
  private starting: { readonly line: SourceLine | undefined; readonly origin: Origin } | null = null;

  constructor(options: OriginOptions) {
    this.options = options;
  }

  stop(): void {
    this.stopHooks?.();
    this.stopHooks = null;
    this.job = undefined;
  }

  /** Starts capturing stacks, which is the most expensive part of recording. */
  start(): void {
    const init = (promise: object): void => {
      if (runningInstance() !== null)
        this.ofPromise.set(promise, this.capture(init) ?? this.job ?? this.entry);
    };
    this.stopHooks ??= promiseHooks.createHook({
      init,
      before: (promise) => {
        this.update();
        if (this.settled.length > 0) this.correct();
        this.job = this.ofPromise.get(promise);
        this.latest = UNKNOWN;
        this.starting = null;
        // Keep this origin for `nextTick` callbacks, which run after the job that scheduled them.
        // A batch is kept only until its caller resumes, which then sends the `COMMIT`.
        const { job, entry } = this;
        const isOver = entry === this.kept && entry.batch !== undefined && job?.stack.length !== 0;
        if (job?.isInLibrary === true && (entry.stack.length === 0 || isOver))
          this.enter(job, (this.kept = job));
      },
      after: () => void (this.job = undefined),
      settled: (promise) => {
        this.update();
        const [origin, last] = [this.ofPromise.get(promise), this.ended.at(-1)];
        if (
          origin !== undefined &&
          last !== undefined &&
          origin.stack.length > 0 &&
          origin.order < last.sentAt.order
        )
          this.settled.push(origin);
      },
    }) as () => void;
  }

  /** The origin of the currently running code. */
  readonly here = (): Attribution => {
    const own = this.capture(this.here);
    const activity = this.options.kernel.cause.label;
    return { origin: own ?? this.job ?? this.entry, evidence: own === null ? "context" : "stack", activity };
  };

  readonly lazyQuery = (targetOf: () => QueryTarget | undefined): QueryStart | null => {
    const created = this.stopHooks === null ? null : this.capture(this.lazyQuery);
    if (created === null) return null;
    const start: QueryStart = (transaction) => {
      this.starting = null;
      const caller = this.capture(start);
      const { operation, parent } = this.job ?? this.scope;
      const batch =
        transaction === undefined ? undefined : memoized(this.batches, transaction, () => new Batch());
      const own = { ...created, operation, parent, batch };
      batch?.add(own, targetOf());
      // The line that starts a batch keeps its `BEGIN` and `COMMIT`.
      const origin = caller !== null && batch !== undefined ? { ...caller, batch } : own;
      if (caller !== null) this.starting = { line: caller.stack[0], origin };
      else this.job &&= origin;
      this.enter(origin, origin);
    };
    return start;
  };

  /** Attributes the code that runs next to the operation and source line of `origin`. */
  resume(origin: Origin): void {
    this.update();
    this.enter(origin, origin);
  }

  /** Declares that the code that runs next handles the incoming request `parent`. */
  serve(parent: LiveCall): void {
    this.resume(originIn(parent.origin.operation, parent));
  }

  /** Declares that the code that runs next handles the responses to these calls, or their failure. */
  answer(calls: readonly LiveCall[]): void {
    const [first] = calls;
    if (first === undefined) return;
    this.update();
    this.correct();
    this.ended = calls;
    const { origin, request } = first;
    // Keep the origin after a database login, since its query follows. After a query, any waiting caller's
    // may be next.
    this.enter(origin, request.isHousekeeping === true || origin.stack.length === 0 ? origin : UNKNOWN);
  }

  private capture(callee: (...args: never[]) => unknown): Origin | null {
    this.update();
    if (this.stopHooks === null || !this.options.hasUserCode(runningInstance()?.machine.id ?? ""))
      return null;
    const found = this.stacks.capture(callee);
    if (found === null) return null;
    if (this.starting !== null && this.starting.line === found.stack[0]) return this.starting.origin;
    const { operation, parent } = this.job ?? this.scope;
    const origin = {
      operation,
      parent,
      order: this.options.nextOrder(),
      timeUs: this.options.kernel.nowUs,
      ...found,
    };
    if (!isBackFrom(this.latest, origin)) {
      this.latest = origin;
      if (found.isInLibrary) this.enter(origin, origin);
    } else if (found.isInLibrary)
      this.enter(origin, isSameScope(this.entry, origin) ? this.entry : originIn(operation, parent));
    if (found.isInLibrary && parent !== null) parent.servedAt = found.stack;
    return origin;
  }

  private enter(scope: Scope, entry: Origin): void {
    const { context } = this;
    context.scope = this.scope = scope;
    context.entry = this.entry = entry;
    context.atUs = this.options.kernel.nowUs;
  }

  /**
   * Switches context when a new kernel event has begun, to the context of the activity that caused the event.
   */
  private update(): void {
    const { kernel, isOperation, catchUp } = this.options;
    if (this.event !== kernel.eventCount) {
      this.event = kernel.eventCount;
      this.starting = null;
      if (this.batches.size > 0) this.batches.clear();
      this.correct();
      const { label } = kernel.cause;
      const operation = isOperation(label) ? label : null;
      const ofMachine = memoized(this.resumable, runningInstance()?.machine.id, () => new Map());
      this.context = memoized(ofMachine, operation, () => ({ scope: UNKNOWN, entry: UNKNOWN, atUs: -1 }));
      const { scope, entry, atUs } = this.context;
      const isAtOnce = atUs === kernel.nowUs;
      const isOwn = operation !== null && scope.operation === operation;
      this.entry = isAtOnce ? entry : originIn(operation, isOwn ? scope.parent : null);
      this.scope = isAtOnce ? scope : this.entry;
    }
    catchUp();
  }

  private correct(): void {
    const { ended, settled } = this;
    this.ended = NO_CALLS;
    if (settled.length === 0) return;
    this.settled = [];
    const distinct = settled.filter((origin, at) => at === 0 || !isSame(origin, settled[at - 1] as Origin));
    const paired = [settled, distinct].find(({ length }) => length === ended.length);
    for (const [at, call] of ended.entries()) {
      // Fall back to the oldest origin, because a pool may also have woken the next caller in its queue.
      const [oldest] =
        ended.length === 1 || distinct.length === 1 ? distinct.toSorted((a, b) => a.order - b.order) : [];
      const found = paired?.[at] ?? distinct.find((origin) => isSame(origin, call.origin)) ?? oldest;
      if (found === undefined || call.evidence === "certain" || found.order > call.sentAt.order) continue;
      // A broken connection also settles the promises of the request that opened it, which may have finished
      // long ago.
      const isOver = (found.parent?.answeredAt?.order ?? Infinity) < call.sentAt.order;
      if (call.answer === null || call.end?.fate === "reset") {
        if (call.origin.stack.length > 0 || isOver) continue;
      }
      const isWeaker = call.evidence === "stack" && (!found.isInLibrary || isSame(found, call.origin));
      // A partial response wakes the line that reads the stream, which may not be the line that made the
      // call.
      const isReader = call.end === null && call.origin.stack.length > 0 && isSameScope(found, call.origin);
      const isOfBatch = found.batch !== undefined && found.batch === call.origin.batch;
      if (!isWeaker && !isReader && !isOfBatch) call.origin = found;
      call.evidence = "certain";
    }
  }
}
