/** One incarnation of a process: its state, and the timers, children and requests that end with it. */
import type { TimerHandle } from "@phyxius/clock";
import { requireDuration, requireFunction } from "@phyxius/clock/argument-checks";
import { startTimer, type Waiter } from "@phyxius/clock/one-shot-timer";
import { attempt } from "./attempt.ts";
import { emitQuietly } from "./events.ts";
import { LinkedList, type Linked } from "./linked-list.ts";
import { PendingAsks } from "./pending-asks.ts";
import { ProcessError } from "./process-errors.ts";
import type { ProcessEnvironment } from "./environment.ts";
import type { ProcessRef, ProcessSpec, StopReason, Tools } from "./types.ts";
import type { ProcessId } from "./process-id.ts";

const ASK_TIMEOUT_MS = 5_000;

/** A process as its parent or supervisor sees it. */
export interface Child extends Linked<Child> {
  stop(reason: StopReason): Promise<void>;
}

interface Owner<TMsg, TCtx> {
  readonly id: ProcessId;
  readonly behavior: { readonly ctx: TCtx };
  readonly environment: ProcessEnvironment;
  createChild<M, S, C>(
    spec: ProcessSpec<M, S, C>,
    ctx: C,
    siblings: LinkedList<Child>,
  ): { readonly ref: ProcessRef<M>; start(): void };
  deliver(msg: TMsg): void;
  dropScheduled(): void;
}

export class Incarnation<TMsg, TState, TCtx> {
  // The fields use `declare` and assignment, which V8 runs faster than class fields. Starting processes is
  // most of a short simulation's work.
  declare readonly tools: Tools<TMsg, TCtx>;
  /** Set when `init` has succeeded. */
  declare state: { value: TState } | undefined;
  declare private readonly process: Owner<TMsg, TCtx>;
  declare private readonly timers: LinkedList<ScheduledMessage<TMsg>>;
  declare private readonly children: LinkedList<Child>;
  declare private readonly questions: PendingAsks;
  declare private isOver: boolean;
  declare private hasScheduled: boolean;

  constructor(process: Owner<TMsg, TCtx>) {
    this.process = process;
    this.state = undefined;
    this.timers = new LinkedList();
    this.children = new LinkedList();
    this.questions = new PendingAsks();
    this.isOver = false;
    this.hasScheduled = false;
    this.tools = createTools(this, process.environment, process.behavior.ctx);
  }

  spawn<M, S, C>(spec: ProcessSpec<M, S, C>, ctx: C): ProcessRef<M> {
    const { id } = this.process;
    if (this.isOver) throw new ProcessError(`This incarnation of ${id} has ended: it cannot spawn`, id);
    const child = this.process.createChild(spec, ctx, this.children);
    child.start();
    return child.ref;
  }

  schedule(after: number, msg: TMsg): () => void {
    requireDuration("after", after);
    if (this.isOver) return ignore;
    // When `init` first schedules a message, drop the scheduled messages of the previous incarnation. `init`
    // restarts its periodic messages, so each would otherwise arrive twice.
    if (!this.hasScheduled && this.state === undefined) this.process.dropScheduled();
    this.hasScheduled = true;
    if (after === 0) {
      this.process.deliver(msg);
      return ignore;
    }
    const scheduled = new ScheduledMessage(this.process, this.timers, after, msg);
    return () => scheduled.callOff();
  }

  async askCallback<R>(
    description: string,
    start: (resolve: (answer: R) => void, reject: (error: unknown) => void) => void,
    timeout: number,
  ): Promise<R> {
    const { id, environment } = this.process;
    requireFunction("start", start);
    requireDuration("timeout", timeout);
    if (this.isOver) throw new ProcessError(`This incarnation of ${id} has ended: it cannot call ask()`, id);
    const describeTimeout = () => `${id}: no answer to "${description}" within ${timeout}ms`;
    return this.questions.ask<R>(
      { clock: environment.clock, timeoutMs: timeout, describeTimeout },
      (resolve, ask) => start(resolve, (error) => ask.rejectWith(() => error)),
    );
  }

  cancelTimers(): void {
    if (this.timers.isEmpty) return;
    for (const scheduled of this.timers.items()) scheduled.callOff();
  }

  /**
   * Ends the incarnation's timers, requests and children, then calls `onStop` if `init` had succeeded, and
   * finally `done`. Errors from `onStop` are only reported.
   */
  end(onStop: (state: TState) => unknown, onError: (error: unknown) => void, done: () => void): void {
    const { id } = this.process;
    this.isOver = true;
    this.cancelTimers();
    this.questions.rejectAll(
      () => new ProcessError(`The incarnation of ${id} that called ask() ended before the reply arrived`, id),
    );
    if (this.children.isEmpty) return this.callOnStop(onStop, onError, done);
    // Stop the youngest child first, since it may depend on older ones.
    const stops = this.children
      .items()
      .reverse()
      .map((child) => child.stop("shutdown"));
    void Promise.all(stops).then(() => this.callOnStop(onStop, onError, done));
  }

  private callOnStop(
    onStop: (state: TState) => unknown,
    onError: (error: unknown) => void,
    done: () => void,
  ): void {
    const { state } = this;
    if (state === undefined) return done();
    attempt(
      () => onStop(state.value),
      () => done(),
      (error) => {
        onError(error);
        done();
      },
    );
  }
}

class ScheduledMessage<TMsg> implements Linked<ScheduledMessage<TMsg>>, Waiter {
  declare older: ScheduledMessage<TMsg> | undefined;
  declare newer: ScheduledMessage<TMsg> | undefined;
  declare isListed: boolean;
  declare private readonly process: Pick<Owner<TMsg, unknown>, "deliver">;
  declare private readonly timers: LinkedList<ScheduledMessage<TMsg>>;
  declare private readonly msg: TMsg;
  declare private readonly timer: TimerHandle;

  constructor(
    process: Pick<Owner<TMsg, unknown>, "deliver" | "environment">,
    timers: LinkedList<ScheduledMessage<TMsg>>,
    afterMs: number,
    msg: TMsg,
  ) {
    this.older = undefined;
    this.newer = undefined;
    this.isListed = false;
    this.process = process;
    this.timers = timers;
    this.msg = msg;
    this.timer = startTimer(process.environment.clock, afterMs, this);
    timers.add(this);
  }

  onDue(): void {
    if (this.timers.remove(this)) this.process.deliver(this.msg);
  }

  callOff(): void {
    if (this.timers.remove(this)) this.timer.cancel();
  }
}

/**
 * Builds the helpers that a process's handlers receive, such as `spawn` and `ask`. They do not use `this`, so
 * callers can destructure them.
 */
function createTools<TMsg, TCtx>(
  incarnation: Incarnation<TMsg, unknown, TCtx>,
  environment: ProcessEnvironment,
  ctx: TCtx,
): Tools<TMsg, TCtx> {
  const { givenClock, journal, emit } = environment;
  const tools = {
    clock: givenClock,
    journal,
    emit: emit === undefined ? undefined : (event: unknown) => emitQuietly(emit, event),
    ctx,
    spawn: <M, S, C>(spec: ProcessSpec<M, S, C>, childCtx: C) => incarnation.spawn(spec, childCtx),
    schedule: (after: number, msg: TMsg) => incarnation.schedule(after, msg),
    ask(
      target: string | ProcessRef<unknown>,
      start: (resolve: (answer: unknown) => void, reject: (error: unknown) => void) => unknown,
      timeout: number = ASK_TIMEOUT_MS,
    ): Promise<unknown> {
      if (typeof target === "string") return incarnation.askCallback(target, start, timeout);
      return target.ask((reply) => start(reply, ignore), timeout);
    },
  };
  // Define `clock` as a getter, so that a system clock is created only if the process uses it.
  if (givenClock === undefined)
    Object.defineProperty(tools, "clock", { get: () => environment.clock, enumerable: true });
  return tools as Tools<TMsg, TCtx>;
}

function ignore(): void {}
