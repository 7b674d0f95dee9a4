/**
 * Runs work on all of a node's records in steps of a few milliseconds, so that clients and peers are served
 * in between.
 */
import { type Clock, inBackground, type TimerHandle } from "@phyxius/clock";
import { after } from "./timers.ts";

const PAUSE_MS = 1;

export class Steps {
  /** How many records one step may look at. A store with more is called large. */
  readonly recordsMax: number;
  private readonly clock: Clock;
  /**
   * The tasks that are waiting to run their next step. Only one step runs between two pauses, so that several
   * tasks together do not block the event loop for longer.
   */
  private readonly waiting: (() => boolean)[] = [];
  private timer: TimerHandle | null = null;
  private isStopped = false;

  constructor(clock: Clock, recordsMax: number) {
    this.clock = clock;
    this.recordsMax = recordsMax;
  }

  /** Calls `step` at once, and again after each pause, while it returns true. */
  run(step: () => boolean): void {
    if (step()) this.later(step);
  }

  /** Like `run`, but pauses before the first step. */
  later(step: () => boolean): void {
    this.waiting.push(step);
    this.schedule();
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
  }

  private schedule(): void {
    if (this.isStopped || this.timer !== null || this.waiting.length === 0) return;
    this.timer = after(inBackground(this.clock), PAUSE_MS, () => {
      this.timer = null;
      this.run(this.waiting.shift() as () => boolean);
      this.schedule();
    });
  }
}
