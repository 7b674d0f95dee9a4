/**
 * Records extra data for the checks: timers, shutdowns, and whether a repeated request changes a mock API's
 * state.
 */
import { inspect } from "node:util";
import type { SourceLine } from "../../../engine/contract/call.ts";
import type { Kernel } from "../../../engine/kernel/kernel.ts";
import type { ProgramInstance } from "../../nodejs/program-instance.ts";
import { type TappedTimer, type TimerTap, timerTap } from "../../nodejs/time/timer-tap.ts";
import { UserStacks } from "../user-stack.ts";

export interface SeenTimer {
  readonly instance: ProgramInstance;
  readonly timer: TappedTimer;
  readonly isInternal: boolean;
  readonly activity: string;
  readonly createdUs: number;
  /** When the timer last started. Later than `createdUs` if the timer was refreshed or is an interval. */
  startedUs: number;
  readonly stack: readonly SourceLine[];
}

/** A program that exited after SIGTERM, before it had to be killed. */
export interface Shutdown {
  readonly machine: string;
  readonly signalledUs: number;
  readonly endedUs: number;
  readonly hasHandler: boolean;
  /** The stack of the `process.exit` call. */
  readonly stack: readonly SourceLine[];
}

/**
 * Bounds memory in long runs. After each batch of this many timers, finished timers are dropped, except for
 * the newest half batch.
 */
const TIMERS_MAX = 100_000;
const WHOLE = { depth: null, maxArrayLength: null, maxStringLength: null, customInspect: false };

export class Observer {
  readonly shutdowns: Shutdown[] = [];
  /**
   * Whether a repeated request changed an `http()` mock's state, keyed by machine and time. Null for a first
   * request.
   */
  readonly routeEffects = new Map<string, boolean | null>();
  /** After `stop()`, this holds only the timers of programs that were still running. */
  readonly timers = new Map<TappedTimer, SeenTimer>();
  /** The number of open connections at the end of the run, for each program that has a timer. */
  readonly connectionCounts = new Map<ProgramInstance, number>();
  private timerCount = 0;
  private readonly requests = new Set<string>();
  private readonly signalledUs = new WeakMap<ProgramInstance, number>();
  private readonly kernel: Kernel;
  private readonly stacks: UserStacks | null;

  /** @param programs the machines that run the user's code */
  constructor(kernel: Kernel, programs: ReadonlySet<string>, hasStacks: boolean) {
    this.kernel = kernel;
    this.stacks = hasStacks ? new UserStacks() : null;
    const tap: TimerTap = (instance, timer, isInternal) => {
      if (!programs.has(instance.machine.id)) return;
      const { nowUs, cause } = kernel;
      const known = this.timers.get(timer);
      if (known !== undefined) return void (known.startedUs = nowUs);
      const stack = this.stacks?.capture(tap)?.stack ?? [];
      this.timers.set(timer, {
        instance,
        timer,
        isInternal,
        activity: cause.label,
        createdUs: nowUs,
        startedUs: nowUs,
        stack,
      });
      if (++this.timerCount % TIMERS_MAX !== 0) return;
      for (const old of [...this.timers.keys()].slice(0, -TIMERS_MAX / 2))
        if (old._destroyed) this.timers.delete(old);
    };
    timerTap.active = tap;
  }

  signalled(instance: ProgramInstance): void {
    this.signalledUs.set(instance, this.kernel.nowUs);
  }

  readonly ended = (instance: ProgramInstance, signal: string | null): void => {
    const signalledUs = this.signalledUs.get(instance);
    if (signalledUs === undefined) return;
    const stack = this.stacks?.capture(this.ended)?.stack ?? [];
    this.shutdowns.push({
      machine: instance.machine.id,
      signalledUs,
      endedUs: this.kernel.nowUs,
      hasHandler: signal === null,
      stack,
    });
  };

  /**
   * Notes whether a repeated request changes the state of an `http()` mock. @returns a function to call after
   * the route has finished
   */
  watchRoute(machine: string, request: string, state: unknown): (() => void) | undefined {
    const [moment, identity] = [`${machine} ${this.kernel.nowUs}`, `${machine} ${request}`];
    this.routeEffects.set(moment, null);
    if (!this.requests.has(identity)) return void this.requests.add(identity);
    const before = inspect(state, WHOLE);
    return () => void this.routeEffects.set(moment, inspect(state, WHOLE) !== before);
  }

  /** Must be called before the programs are terminated. */
  stop(): void {
    timerTap.active = null;
    for (const [timer, { instance }] of this.timers) {
      if (instance.isOver || timer._onTimeout === null) this.timers.delete(timer);
      else this.connectionCounts.set(instance, instance.connections.size);
    }
  }
}
