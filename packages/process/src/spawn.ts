import type { Clock } from "@phyxius/clock";
import { requireClock } from "@phyxius/clock/argument-checks";
import { type Behavior, behaviorOfHandler, behaviorOfSpec } from "./behavior.ts";
import { LinkedList } from "./linked-list.ts";
import { ProcessError } from "./process-errors.ts";
import { createProcessCounter, createProcessId, processCounterOf } from "./process-id.ts";
import { Process } from "./process.ts";
import type { Child } from "./incarnation.ts";
import { ProcessEnvironment } from "./environment.ts";
import type {
  HandlerSpec,
  ProcessRef,
  ProcessSpec,
  RootSupervisorOptions,
  StopReason,
  SupervisionStrategy,
  SupervisorOptions,
} from "./types.ts";
import { requireSpec } from "./spec-checks.ts";

export interface RootSupervisor {
  spawn<TMsg, TState, TCtx = undefined>(spec: ProcessSpec<TMsg, TState, TCtx>, ctx: TCtx): ProcessRef<TMsg>;
  /**
   * Stops all its processes, youngest first, and resolves when they have stopped. The supervisor cannot spawn
   * afterwards.
   */
  stop(reason?: StopReason): Promise<void>;
}

export interface HandlerSupervisor {
  /**
   * Starts a handler. Unless the specification sets `supervision`, it is restarted with backoff when it
   * fails.
   */
  // oxlint-disable-next-line no-explicit-any -- a handler need not say what its messages are
  spawn<TSpec extends HandlerSpec<any>>(spec: TSpec & ThisType<TSpec>): ProcessRef<MessageOf<TSpec>>;
  spawn<TMsg>(spec: HandlerSpec<TMsg>): ProcessRef<TMsg>;
  /**
   * Starts a process with a state. Such a specification is recognized by having `init` and a `handle` with at
   * least two parameters.
   */
  spawn<TMsg, TState, TCtx = undefined>(spec: ProcessSpec<TMsg, TState, TCtx>, ctx: TCtx): ProcessRef<TMsg>;
  /**
   * Stops all its processes, youngest first, and resolves when they have stopped. The supervisor cannot spawn
   * afterwards.
   */
  stop(reason?: StopReason): Promise<void>;
}

/** The messages that a handler takes. */
export type MessageOf<TSpec> = TSpec extends { handle(message: infer TMsg, ...rest: never[]): unknown }
  ? TMsg
  : never;

const RESTART: SupervisionStrategy = {
  type: "one-for-one",
  backoff: { initial: 100, max: 30_000, factor: 2 },
};

/** Starts a process without a supervisor. The caller is responsible for stopping it. */
export function spawn<TMsg, TState, TCtx = unknown>(
  spec: ProcessSpec<TMsg, TState, TCtx>,
  ctx: TCtx,
  clock: Clock,
  options?: Omit<SupervisorOptions, "clock">,
): ProcessRef<TMsg> {
  requireClock("clock", clock);
  const environment = new ProcessEnvironment({ ...options, clock }, processCounterOf(clock));
  const process = new Process(behaviorOfSpec(spec, ctx), environment, undefined);
  process.start();
  return process.ref;
}

/** A supervisor for processes with a state. */
export function createRootSupervisor(options: RootSupervisorOptions): RootSupervisor {
  requireClock("options.clock", options?.clock);
  const nursery = createNursery(new ProcessEnvironment(options, createProcessCounter()));
  return {
    spawn: (spec, ctx) => nursery.start(behaviorOfSpec(spec, ctx)),
    stop: nursery.stop,
  };
}

/** A supervisor for processes that are little more than a message handler. */
export function createSupervisor(options: SupervisorOptions = {}): HandlerSupervisor {
  if (options.clock !== undefined) requireClock("options.clock", options.clock);
  const nursery = createNursery(new ProcessEnvironment(options, createProcessCounter()));
  function spawnEither(spec: HandlerSpec<never> | ProcessSpec<never, unknown>, ctx?: unknown) {
    requireSpec(spec);
    const isFull = spec.init !== undefined && spec.handle.length >= 2;
    return isFull
      ? nursery.start(behaviorOfSpec(spec as ProcessSpec<never, unknown>, ctx))
      : nursery.start(behaviorOfHandler(spec as HandlerSpec<never>, RESTART));
  }
  return { spawn: spawnEither, stop: nursery.stop };
}

/** Processes that are stopped together. */
function createNursery(environment: ProcessEnvironment) {
  const children = new LinkedList<Child>();
  /**
   * A separate flag that is set before any process is stopped, because a process's `onStop` may try to spawn
   * before `stopped` is assigned.
   */
  let isClosed = false;
  let stopped: Promise<void> | undefined;
  return {
    start: <TMsg, TState, TCtx>(behavior: Behavior<TMsg, TState, TCtx>): ProcessRef<TMsg> => {
      if (isClosed)
        throw new ProcessError("The supervisor is stopped: it cannot spawn", createProcessId(behavior.name));
      const process = new Process(behavior, environment, children);
      process.start();
      return process.ref;
    },
    stop: (reason: StopReason = "shutdown"): Promise<void> => {
      isClosed = true;
      stopped ??= Promise.all(
        children
          .items()
          .reverse()
          .map((child) => child.stop(reason)),
      ).then(ignore);
      return stopped;
    },
  };
}

function ignore(): void {}
