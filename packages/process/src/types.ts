import type { Clock, Millis } from "@phyxius/clock";
import type { Journal } from "@phyxius/journal";
import type { ProcessId } from "./process-id.ts";

export type ProcessStatus = "starting" | "running" | "stopping" | "stopped" | "failed";

/** Why a process ended: the reason passed to `stop`, or the error that it failed with. */
export type StopReason =
  "normal" | "shutdown" | "error" | { readonly type: "error"; readonly error: unknown };

export type MailboxPolicy = "reject" | "drop-oldest";

/** Receives process events and the handlers' own events. Its errors are ignored. */
// oxlint-disable-next-line no-explicit-any -- handlers emit events of their own through the same function
export type EmitFn = (event: any) => void;

export interface Backoff {
  /** The wait before the first restart. */
  readonly initial: number;
  /** The maximum delay, before jitter is applied. */
  readonly max: number;
  /** The factor by which each delay grows. */
  readonly factor: number;
  /**
   * The jitter in percent: 10 spreads a delay evenly over 90 to 110 %. It applies only if a `random` function
   * is given.
   */
  readonly jitter?: number | undefined;
}

export interface SupervisionStrategy {
  /** `one-for-one` restarts the failed process and no other. */
  readonly type: "none" | "one-for-one";
  /**
   * The delay before a restart. By default a process restarts at once, but never twice in one millisecond.
   */
  readonly backoff?: Backoff | undefined;
  /**
   * The supervisor gives up on a failure that follows `count` restarts within `within` ms. By default it
   * never does.
   */
  readonly maxRestarts?: { readonly count: number; readonly within: number } | undefined;
}

/** The options that `ProcessSpec` and `HandlerSpec` share. */
export interface ProcessOptions {
  readonly name?: string | undefined;
  /** The mailbox's capacity, not counting self-scheduled messages. Default: 1024. */
  readonly maxInbox?: number | undefined;
  /**
   * What a full mailbox does with a new message: `reject` it (the default), or `drop-oldest` to make space.
   */
  readonly mailboxPolicy?: MailboxPolicy | undefined;
  readonly supervision?: SupervisionStrategy | undefined;
}

/**
 * The specification of a process that keeps state between messages. Its functions are called with the
 * specification as `this`.
 */
export interface ProcessSpec<TMsg, TState, TCtx = unknown> extends ProcessOptions {
  readonly name: string;
  /**
   * Returns the initial state, on the first start and on each restart. Work started with `tools` ends with
   * that incarnation.
   */
  init(ctx: TCtx, tools: Tools<TMsg, TCtx>): TState | Promise<TState>;
  /**
   * Handles one message and returns the next state, or nothing to keep the state. Throwing fails the process.
   */
  handle(state: TState, msg: TMsg, tools: Tools<TMsg, TCtx>): TState | void | Promise<TState | void>;
  /** Called when an incarnation stops or fails, once for each `init` that succeeded. */
  onStop?(state: TState, reason: StopReason, ctx: TCtx): void | Promise<void>;
}

/**
 * A process that keeps its state in a closure or in `this`. Its functions are called as methods of the
 * specification.
 */
export interface HandlerSpec<TMsg> extends ProcessOptions {
  init?(ctx: undefined, tools: Tools<TMsg, undefined>): unknown;
  handle(message: TMsg, tools: Tools<TMsg, undefined>): unknown;
  onStop?(state: undefined, reason: StopReason, ctx: undefined): void | Promise<void>;
}

/** The capabilities of one incarnation of a process. They stop working when it ends. */
export interface Tools<TMsg, TCtx> {
  readonly clock: Clock;
  readonly journal?: ProcessJournal | undefined;
  readonly emit?: EmitFn | undefined;
  readonly ctx: TCtx;
  /** Starts a child process, which stops when this incarnation ends. */
  spawn<M, S, C>(spec: ProcessSpec<M, S, C>, ctx: C): ProcessRef<M>;
  /** Sends a request to another process, like `target.ask`. */
  ask<M, R>(target: ProcessRef<M>, build: (reply: (answer: R) => void) => M, timeout?: number): Promise<R>;
  /** Waits for a callback, until the timeout passes or this incarnation ends. */
  ask<R>(
    description: string,
    start: (resolve: (answer: R) => void, reject: (error: unknown) => void) => void,
    timeout?: number,
  ): Promise<R>;
  /**
   * Sends this process a message after a delay; 0 means as soon as possible. Returns a function that cancels
   * it.
   */
  schedule(after: Millis | number, msg: TMsg): () => void;
}

/** A reference to a process. It stays valid across restarts. */
export interface ProcessRef<TMsg> {
  readonly id: ProcessId;
  readonly name: string;
  /**
   * Puts a message into the mailbox. Returns false if the mailbox is full, or the process has stopped or
   * failed for good.
   */
  send(msg: TMsg): boolean;
  /**
   * Sends a request and waits for `reply` to be called. Rejects with a `TimeoutError` after `timeout` ms,
   * 5000 by default.
   */
  ask<R>(build: (reply: (answer: R) => void) => TMsg, timeout?: number): Promise<R>;
  /**
   * Finishes the current message, drops the queued ones, stops the children, and resolves when the process
   * has stopped.
   */
  stop(reason?: StopReason): Promise<void>;
  status(): ProcessStatus;
}

/** The part of a `Journal` that a process uses. */
// oxlint-disable-next-line no-explicit-any -- a journal of any entries will do
export type ProcessJournal = Pick<Journal<any>, "append">;

export interface SupervisorOptions {
  /** The clock to use. Defaults to the system clock, which is created when first needed. */
  readonly clock?: Clock | undefined;
  readonly emit?: EmitFn | undefined;
  readonly journal?: ProcessJournal | undefined;
  /** Returns numbers from 0 to 1 for restart jitter. Without it there is no jitter. */
  readonly random?: (() => number) | undefined;
  /** Generates process ids. By default each supervisor counts: `name-1`, `name-2`, and so on. */
  readonly generateId?: ((name: string) => string) | undefined;
}

export interface RootSupervisorOptions extends SupervisorOptions {
  readonly clock: Clock;
}
