/**
 * A process has a mailbox and a state, and handles one message at a time.
 *
 * Each incarnation begins with `init`, and ends when it fails or is stopped. Its scheduled messages, children
 * and outgoing requests end with it. The reference, the mailbox and incoming requests survive restarts.
 *
 * Each message is handled in its own promise job, so processes take turns. An idle process holds no timer or
 * job.
 */
import type { TimerHandle } from "@phyxius/clock";
import { requireDuration, requireFunction } from "@phyxius/clock/argument-checks";
import { startTimer } from "@phyxius/clock/one-shot-timer";
import { attempt, isPromiseLike } from "./attempt.ts";
import { type Behavior, behaviorOfSpec } from "./behavior.ts";
import { type Child, Incarnation } from "./incarnation.ts";
import type { LinkedList } from "./linked-list.ts";
import { Inbox, type Numbered } from "./inbox.ts";
import { type PendingAsk, PendingAsks } from "./pending-asks.ts";
import { ProcessError } from "./process-errors.ts";
import type { ProcessId } from "./process-id.ts";
import { Reporter, type Turn } from "./reporter.ts";
import { type RestartDecision, type RestartPolicy, createRestartPolicy } from "./restart-policy.ts";
import type { ProcessEnvironment } from "./environment.ts";
import type { ProcessRef, ProcessSpec, ProcessStatus, StopReason } from "./types.ts";

const ASK_TIMEOUT_MS = 5_000;
const RESOLVED = Promise.resolve();

class Item<TMsg> implements Numbered<Item<TMsg>> {
  declare next: Item<TMsg> | undefined;
  declare readonly msg: TMsg;
  declare readonly seq: number;
  /** The pending request, if this message was sent with `ask`. */
  declare readonly ask: PendingAsk | undefined;

  constructor(msg: TMsg, seq: number, ask: PendingAsk | undefined) {
    this.next = undefined;
    this.msg = msg;
    this.seq = seq;
    this.ask = ask;
  }
}

interface Stopping {
  readonly reason: StopReason;
  readonly promise: Promise<void>;
  readonly done: () => void;
}

export class Process<TMsg, TState, TCtx> implements Child {
  // These fields use `declare` and are assigned in the constructor, because V8 runs that faster than class
  // field initializers.
  declare older: Child | undefined;
  declare newer: Child | undefined;
  declare isListed: boolean;
  declare readonly id: ProcessId;
  declare readonly behavior: Behavior<TMsg, TState, TCtx>;
  declare readonly environment: ProcessEnvironment;
  /**
   * The processes that are stopped together with this one. This process leaves the list when it has ended
   * permanently.
   */
  declare private readonly siblings: LinkedList<Child> | undefined;
  declare private readonly mailbox: Inbox<Item<TMsg>>;
  declare private readonly asks: PendingAsks;
  declare private readonly reporter: Reporter | undefined;
  declare private restarts: RestartPolicy | undefined;
  declare private status: ProcessStatus;
  declare private incarnation: Incarnation<TMsg, TState, TCtx> | undefined;
  declare private sequence: number;
  /**
   * True while `init`, `handle` or the cleanup of an incarnation runs. This includes emitting their events,
   * since a listener may stop the process.
   */
  declare private isBusy: boolean;
  declare private isTurnQueued: boolean;
  /** True if the process has failed and will not be restarted. */
  declare private isDown: boolean;
  declare private restartTimer: TimerHandle | undefined;
  declare private stopping: Stopping | undefined;
  declare private turnJob: (() => void) | undefined;
  declare private handle: ProcessRef<TMsg> | undefined;

  constructor(
    behavior: Behavior<TMsg, TState, TCtx>,
    environment: ProcessEnvironment,
    siblings: LinkedList<Child> | undefined,
  ) {
    this.older = undefined;
    this.newer = undefined;
    this.isListed = false;
    this.id = environment.idFor(behavior.name);
    this.behavior = behavior;
    this.environment = environment;
    this.siblings = siblings;
    this.mailbox = new Inbox(behavior.maxInbox, behavior.mailboxPolicy);
    this.asks = new PendingAsks();
    const { emit } = environment;
    this.reporter = emit === undefined ? undefined : new Reporter(this.id, emit, environment);
    this.restarts = undefined;
    this.status = "starting";
    this.incarnation = undefined;
    this.sequence = 0;
    this.isBusy = false;
    this.isTurnQueued = false;
    this.isDown = false;
    this.restartTimer = undefined;
    this.stopping = undefined;
    this.turnJob = undefined;
    this.handle = undefined;
  }

  get ref(): ProcessRef<TMsg> {
    return (this.handle ??= this.createRef());
  }

  start(): void {
    this.siblings?.add(this);
    this.begin();
  }

  dropScheduled(): void {
    this.mailbox.dropScheduled();
  }

  deliver(msg: TMsg): void {
    if (this.isDown || this.stopping !== undefined) return;
    this.mailbox.putScheduled(new Item(msg, ++this.sequence, undefined));
    this.noteEnqueued();
  }

  stop(reason: StopReason = "normal"): Promise<void> {
    if (this.stopping !== undefined) return this.stopping.promise;
    let resolveStop: () => void = () => {};
    const promise = new Promise<void>((resolve) => {
      resolveStop = resolve;
    });
    this.stopping = { reason, promise, done: () => resolveStop() };
    this.status = "stopping";
    this.restartTimer?.cancel();
    this.restartTimer = undefined;
    this.incarnation?.cancelTimers();
    this.dropQueued(() => new ProcessError(`${this.id} was stopped`, this.id));
    if (!this.isBusy) this.finishStop();
    return promise;
  }

  createChild<M, S, C>(spec: ProcessSpec<M, S, C>, ctx: C, siblings: LinkedList<Child>): Process<M, S, C> {
    return new Process(behaviorOfSpec(spec, ctx), this.environment, siblings);
  }

  private createRef(): ProcessRef<TMsg> {
    const { id, behavior } = this;
    return {
      id,
      name: behavior.name,
      send: (msg) => this.enqueue(msg, undefined),
      ask: async (build, timeout = ASK_TIMEOUT_MS) => {
        requireFunction("build", build);
        requireDuration("timeout", timeout);
        const describeTimeout = () => `${id} did not answer within ${timeout}ms`;
        return this.asks.ask(
          { clock: this.environment.clock, timeoutMs: timeout, describeTimeout },
          (resolve, ask) => {
            if (!this.enqueue(build(resolve), ask)) ask.rejectWith(() => this.refusal());
          },
        );
      },
      stop: (reason) => this.stop(reason),
      status: () => this.status,
    };
  }

  private refusal(): ProcessError {
    const { id, status } = this;
    const why = status === "running" || status === "starting" ? "full" : status;
    return new ProcessError(`${id} rejected the request: it is ${why}`, id);
  }

  private begin(): void {
    const { behavior } = this;
    this.restartTimer = undefined;
    this.restarts?.begin(this.environment.clock.now().monoMs);
    this.status = "starting";
    this.isBusy = true;
    this.reporter?.started(behavior.name);
    const incarnation = new Incarnation<TMsg, TState, TCtx>(this);
    this.incarnation = incarnation;
    attempt(
      () => behavior.init(incarnation.tools),
      (state) => {
        this.isBusy = false;
        incarnation.state = { value: state };
        if (this.stopping !== undefined) return this.finishStop();
        this.status = "running";
        this.reporter?.ready();
        this.queueTurn();
      },
      (error) => this.fail(error),
    );
  }

  private queueTurn(): void {
    if (this.isTurnQueued || this.isBusy || this.status !== "running" || this.mailbox.count === 0) return;
    this.isTurnQueued = true;
    void RESOLVED.then(this.turnJob ?? this.createTurnJob());
  }

  private createTurnJob(): () => void {
    // Assign through a constant, so that V8 does not allocate the function in the old generation (see the
    // clock's `Interval`).
    const turnJob = () => this.takeTurn();
    this.turnJob = turnJob;
    return turnJob;
  }

  private takeTurn(): void {
    const { incarnation, behavior } = this;
    this.isTurnQueued = false;
    if (this.isBusy || this.status !== "running" || incarnation?.state === undefined) return;
    const item = this.mailbox.takeNext();
    if (item === undefined) return;
    const { state } = incarnation;
    this.isBusy = true;
    const turn = this.reporter?.turnStarted(item.msg, item.seq);
    let next: TState | void | PromiseLike<TState | void>;
    try {
      next = behavior.handle(state.value, item.msg, incarnation.tools);
    } catch (error) {
      this.failTurn(item, turn, error);
      return;
    }
    if (isPromiseLike(next))
      next.then(
        (value) => this.endTurn(state, turn, value),
        (error: unknown) => this.failTurn(item, turn, error),
      );
    else this.endTurn(state, turn, next);
  }

  private endTurn(state: { value: TState }, turn: Turn | undefined, next: TState | void): void {
    if (next !== undefined) state.value = next;
    if (turn !== undefined) this.reporter?.turnEnded(turn);
    this.isBusy = false;
    if (this.stopping !== undefined) this.finishStop();
    else this.queueTurn();
  }

  private failTurn(item: Item<TMsg>, turn: Turn | undefined, error: unknown): void {
    const { id } = this;
    if (turn !== undefined) this.reporter?.turnFailed(turn, error);
    item.ask?.rejectWith(
      () => new ProcessError(`${id} failed while handling the request`, id, { cause: error }),
    );
    this.fail(error);
  }

  private fail(error: unknown): void {
    const { id } = this;
    this.reporter?.failed(error);
    if (this.stopping !== undefined) return this.finishStop();
    this.status = "failed";
    const decision = this.decideRestart();
    if (decision !== undefined) this.reporter?.decided(decision);
    if (decision?.kind !== "restart") {
      this.isDown = true;
      this.dropAll(() => new ProcessError(`${id} has failed`, id, { cause: error }));
    }
    this.endIncarnation({ type: "error", error }, () => {
      if (this.stopping !== undefined) this.finishStop();
      else if (decision?.kind === "restart") this.restartIn(decision.delayMs);
      else this.siblings?.remove(this);
    });
  }

  private decideRestart(): RestartDecision | undefined {
    const { supervision } = this.behavior;
    if (supervision.type === "none") return undefined;
    const { random, clock } = this.environment;
    this.restarts ??= createRestartPolicy(supervision, random);
    return this.restarts.decide(clock.now().monoMs);
  }

  private restartIn(delayMs: number): void {
    if (delayMs > 0) {
      this.restartTimer = startTimer(this.environment.clock, delayMs, { onDue: () => this.begin() });
      return;
    }
    // Restart in a separate promise job, so that other processes can run between a failure and the restart.
    let isCanceled = false;
    this.restartTimer = {
      cancel() {
        isCanceled = true;
      },
    };
    void RESOLVED.then(() => {
      if (!isCanceled) this.begin();
    });
  }

  private endIncarnation(reason: StopReason, done: () => void): void {
    const ended = this.incarnation;
    this.incarnation = undefined;
    if (ended === undefined) return done();
    this.isBusy = true;
    ended.end(
      (state) => this.behavior.onStop(state, reason),
      (error) => this.reporter?.failed(error),
      () => {
        this.isBusy = false;
        done();
      },
    );
  }

  /**
   * Drops the queued messages and rejects their requests. The message being handled may still get a reply.
   */
  private dropQueued(makeError: () => ProcessError): void {
    for (const item of this.mailbox.drain()) item.ask?.rejectWith(makeError);
  }

  private dropAll(makeError: () => ProcessError): void {
    this.dropQueued(makeError);
    this.asks.rejectAll(makeError);
  }

  private finishStop(): void {
    const { id } = this;
    const { reason, done } = this.stopping as Stopping;
    this.dropAll(() => new ProcessError(`${id} was stopped`, id));
    this.endIncarnation(reason, () => {
      this.status = "stopped";
      this.reporter?.stopped(reason);
      this.siblings?.remove(this);
      done();
    });
  }

  private enqueue(msg: TMsg, ask: PendingAsk | undefined): boolean {
    const { id, mailbox } = this;
    if (this.isDown || this.stopping !== undefined) return false;
    if (mailbox.isFull && this.reporter !== undefined) {
      this.reporter.mailboxFull(mailbox.policy, mailbox.size);
      // The `emit` hook may have stopped the process.
      if (this.stopping !== undefined) return false;
    }
    const item = new Item(msg, ++this.sequence, ask);
    const left = mailbox.put(item);
    if (left === item) return false;
    left?.ask?.rejectWith(
      () => new ProcessError(`The mailbox of ${id} overflowed and dropped the request`, id),
    );
    this.noteEnqueued();
    return true;
  }

  private noteEnqueued(): void {
    this.reporter?.enqueued(this.mailbox.count);
    this.queueTurn();
  }
}
