import { performance } from "node:perf_hooks";
import type { Cause } from "../../engine/kernel/cause.ts";
import { EventQueue } from "../../engine/kernel/event-queue.ts";
import { AbortedError, type Kernel, type KernelOptions, type Scheduled } from "../../engine/kernel/kernel.ts";

/**
 * Before the plan begins, events that are due within this time fire immediately. It is shorter than any
 * retransmission timeout.
 */
const AT_ONCE_US = 150_000;
/**
 * Node's timers can be a millisecond or two late, so this last part of each wait is spent in short sleeps.
 */
const TIMER_US = 2000;
const NAP_MS = 0.1;

/**
 * A kernel that runs in real time. Events fire when they are due, or later if the computer is busy, and
 * `nowUs` is the time at which the current event began. So all times that a run records are real.
 *
 * Until `run` is called, messages take no time, so that programs can start: external events happen at time 0,
 * and the events that they cause fire immediately.
 */
export class RealKernel extends EventQueue implements Kernel {
  private readonly isAborted: (nowUs: number) => boolean;
  private readonly nap = new Int32Array(new SharedArrayBuffer(4));
  private readonly createdMs = performance.now();
  private beganMs: number | null = null;
  private untilUs = Infinity;
  private isActing = false;
  private isOver = false;
  private failure: unknown;
  private timer: NodeJS.Timeout | null = null;
  private turn: NodeJS.Immediate | null = null;
  private end: (error?: unknown) => void = (error) => {
    this.failure ??= error;
  };

  constructor(options: KernelOptions) {
    super(options);
    this.isAborted = options.isAborted ?? (() => false);
  }

  override schedule(...event: Parameters<EventQueue["schedule"]>): Scheduled {
    const scheduled = super.schedule(...event);
    this.arm();
    return scheduled;
  }

  override reschedule(event: Scheduled, dueUs: number, tie?: number): void {
    super.reschedule(event, dueUs, tie);
    this.arm();
  }

  goOn(): Promise<void> {
    return Promise.resolve();
  }

  inspect<T>(code: () => T): T {
    return code();
  }

  /** Returns an empty digest, because real-time runs are never reproducible. */
  digest(): string {
    return "";
  }

  /** Runs code as an event that has an external cause, such as bytes arriving from a process. */
  act(cause: Cause, lane: number, work: () => void, parent = -1): void {
    if (this.isOver) return;
    this.perform(cause, lane, parent, 0, work);
    this.arm();
  }

  /**
   * Returns a function that later runs code as a continuation of the current event, for example when a
   * response arrives.
   */
  later(): (work: () => void) => void {
    const { cause, lane, parent } = this;
    return (work) => this.act(cause, lane, work, parent);
  }

  fail(error: unknown): void {
    if (!this.isOver) this.end(error);
  }

  /**
   * Throws AbortedError if the run was cancelled, and rethrows any error that an event threw before the run
   * began.
   */
  throwIfStopped(): void {
    if (this.failure !== undefined) throw this.failure;
    if (this.isAborted(this.nowUs)) throw new AbortedError("the run was stopped");
  }

  run(untilUs: number): Promise<void> {
    this.throwIfStopped();
    return new Promise((resolve, reject) => {
      this.untilUs = untilUs;
      this.beganMs = performance.now();
      const watch = setInterval(() => {
        if (this.isAborted(this.readClock())) this.end(new AbortedError("the run was stopped"));
      }, 100);
      this.end = (error) => {
        clearInterval(watch);
        this.stop();
        if (error === undefined) resolve();
        else reject(error);
      };
      this.arm();
    });
  }

  private readClock(): number {
    if (this.beganMs === null) return 0;
    return Math.max(this.nowUs, Math.floor((performance.now() - this.beganMs) * 1000));
  }

  private stop(): void {
    this.isOver = true;
    this.queue.clear();
    this.disarm();
  }

  private disarm(): void {
    if (this.timer !== null) clearTimeout(this.timer);
    if (this.turn !== null) clearImmediate(this.turn);
    this.timer = null;
    this.turn = null;
  }

  /** The time until the next event is due. It is 0 or less if one is due already. */
  private idleUs(): number {
    const dueUs = this.queue.peek()?.due ?? Infinity;
    if (this.beganMs !== null) return Math.min(dueUs, this.untilUs) - this.readClock();
    return dueUs <= AT_ONCE_US ? 0 : dueUs - (performance.now() - this.createdMs) * 1000;
  }

  /** Sets a timer to wake up when the next event is due. */
  private arm(): void {
    if (this.isActing || this.isOver) return;
    this.disarm();
    const idleUs = this.idleUs();
    if (idleUs === Infinity) return;
    if (idleUs > TIMER_US) {
      const waitMs = Math.min(Math.floor((idleUs - TIMER_US) / 1000) + 1, 1_000_000);
      this.timer = setTimeout(() => this.arm(), waitMs);
      return;
    }
    this.turn = setImmediate(() => {
      // Sleep briefly instead of spinning, to leave the CPU to the other processes.
      if (this.idleUs() > 0) Atomics.wait(this.nap, 0, 0, NAP_MS);
      this.fireDue();
    });
  }

  private fireDue(): void {
    try {
      while (this.idleUs() <= 0) {
        const event = this.queue.peek();
        // End only when no event is left that was due before the end, even if some are late.
        if (event === undefined || event.due > this.untilUs) {
          this.nowUs = this.readClock();
          this.end();
          return;
        }
        this.queue.pop();
        this.perform(event.cause, event.lane, event.parent, event.due, event.fire);
        // Yield to the event loop, so that the promises that this event has settled run before the next
        // event.
        if (!event.isQuiet) break;
      }
    } catch (error) {
      this.end(error);
      return;
    }
    this.arm();
  }

  private perform(cause: Cause, lane: number, parent: number, dueUs: number, work: () => void): void {
    this.nowUs = this.beganMs === null ? dueUs : this.readClock();
    this.cause = cause;
    this.lane = lane;
    this.parent = parent;
    this.eventCount++;
    this.sink?.step?.({ timeUs: this.nowUs, lane, activity: cause.label });
    const wasActing = this.isActing;
    this.isActing = true;
    try {
      work();
    } finally {
      this.isActing = wasActing;
      if (this.beganMs === null) this.nowUs = 0;
    }
  }
}
