import { backgroundCause, type Cause } from "../../engine/kernel/cause.ts";
import { type Kernel, type Scheduled, WORLD_LANE } from "../../engine/kernel/kernel.ts";
import type { TimeSpan } from "../../engine/kernel/time-span.ts";
import { type Burden, Processor } from "../../engine/world/machines/processor.ts";

/** How long a process on a slow processor runs between two stops: enough for about one event. */
const TURN_US = 1000;

/**
 * The processor of a machine that runs a real process. A pause fault stops the process. A slow processor
 * stops it repeatedly, each time for as long as an event costs. Code outside the process, such as the
 * simulated network, keeps running.
 */
export class ProcessPause extends Processor {
  private readonly clock: Kernel;
  private readonly cause: Cause;
  private readonly stop: (isStopped: boolean) => void;
  private readonly imposed = new Map<object, Burden>();
  private readonly past: TimeSpan[] = [];
  /** When the process was stopped, or null while it runs. */
  private stoppedAtUs: number | null = null;
  /** The timer that next suspends or resumes the process, to simulate a slow processor. */
  private nextTurn: Scheduled | null = null;

  /** @param stop suspends the process if its argument is true, and resumes it otherwise */
  constructor(kernel: Kernel, machine: string, lane: number, stop: (isStopped: boolean) => void) {
    super(kernel, machine, lane);
    this.clock = kernel;
    this.cause = backgroundCause(`${machine}/slow`);
    this.stop = stop;
  }

  override get busy(): readonly TimeSpan[] {
    return this.stoppedAtUs === null ? this.past : [...this.past, this.present(this.stoppedAtUs)];
  }

  override impose(owner: object, burden: Burden): void {
    this.imposed.set(owner, burden);
    this.obey();
  }

  override lift(owner: object): void {
    if (this.imposed.delete(owner)) this.obey();
  }

  private obey(): void {
    if (this.nextTurn !== null) this.clock.cancel(this.nextTurn);
    const burdens = [...this.imposed.values()];
    const costUs = Math.max(0, ...burdens.map((burden) => burden.costUs ?? 0));
    if (burdens.some(({ isPaused }) => isPaused)) this.halt(true);
    else if (costUs === 0) this.halt(false);
    else this.takeTurns(true, costUs);
  }

  private takeTurns(isStopped: boolean, costUs: number): void {
    this.halt(isStopped);
    const dueUs = this.clock.nowUs + (isStopped ? costUs : TURN_US);
    const toggle = (): void => this.takeTurns(!isStopped, costUs);
    this.nextTurn = this.clock.schedule(dueUs, 0, WORLD_LANE, this.cause, toggle, true);
  }

  private halt(isStopped: boolean): void {
    if (isStopped === (this.stoppedAtUs !== null)) return;
    if (this.stoppedAtUs !== null) this.past.push(this.present(this.stoppedAtUs));
    this.stoppedAtUs = isStopped ? this.clock.nowUs : null;
    this.stop(isStopped);
  }

  private present(fromUs: number): TimeSpan {
    return { fromUs, untilUs: this.clock.nowUs };
  }
}
