/** Notes what the checks need besides calls: timers, shutdowns, and whether repeated requests change a provider. */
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
  /** Later than `createdUs` if it was refreshed, or repeats. */
  startedUs: number;
  readonly stack: readonly SourceLine[];
}

/** A program that has ended after SIGTERM, and before it was killed. */
export interface Shutdown {
  readonly machine: string;
  readonly signalledUs: number;
  readonly endedUs: number;
  readonly hasHandler: boolean;
  /** Of `process.exit`. */
  readonly stack: readonly SourceLine[];
}

/** Bounds the memory of a long run. Only the later half of the timers that are over is kept. */
const TIMERS_MAX = 100_000;
const WHOLE = { depth: null, maxArrayLength: null, maxStringLength: null, customInspect: false };

export class Observer {
  readonly shutdowns: Shutdown[] = [];
  /** By machine and time: whether a route of `http()` has changed its state. Null for a request that came for the first time. */
  readonly routeEffects = new Map<string, boolean | null>();
  /** After the end, only those of programs that were still running. */
  readonly timers = new Map<TappedTimer, SeenTimer>();
  /** How many connections the owners of these timers had at the end. */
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

  /** See `BackendRun.watchRoute`. */
  watchRoute(machine: string, request: string, state: unknown): (() => void) | undefined {
    const [moment, identity] = [`${machine} ${this.kernel.nowUs}`, `${machine} ${request}`];
    this.routeEffects.set(moment, null);
    if (!this.requests.has(identity)) return void this.requests.add(identity);
    const before = inspect(state, WHOLE);
    return () => void this.routeEffects.set(moment, inspect(state, WHOLE) !== before);
  }

  /** Call it before the programs are ended. */
  stop(): void {
    timerTap.active = null;
    for (const [timer, { instance }] of this.timers) {
      if (instance.isOver || timer._onTimeout === null) this.timers.delete(timer);
      else this.connectionCounts.set(instance, instance.connections.size);
    }
  }
}
