/**
 * Runs the commands that have arrived in one turn of the event loop together: first all sockets are read,
 * then all commands run, then each socket is written once. So the commands share a deadline, an append and a
 * sync, and no system call between them empties the CPU's caches.
 */
import type { Clock, Instant } from "@phyxius/clock";
import type { Replica } from "../node/replica.ts";

/** A connection or batch queue that has commands to run in a turn of the event loop. */
export interface TurnParticipant {
  /** Runs commands until none is left or `Turns.isOver` becomes true. */
  runTurn(): void;
  endTurn(): void;
}

/** The time limit of a turn. After it, timers and peer messages are handled before the remaining commands. */
const TURN_MS = 5;

export class Turns {
  private readonly clock: Clock;
  private readonly atOnce: Replica["atOnce"];
  private readonly waiting = new Set<TurnParticipant>();
  private isScheduled = false;
  /** When the most recent command in this turn of the event loop ended. Null between turns. */
  private last: Instant | null = null;
  private untilMs = 0;

  constructor(clock: Clock, replica: Pick<Replica, "atOnce"> | null) {
    this.clock = clock;
    this.atOnce = replica?.atOnce ?? ((start) => start());
  }

  get isOver(): boolean {
    return this.clock.nextTurn !== undefined && this.now().monoMs > this.untilMs;
  }

  /**
   * Returns the current time. During a turn, this is the time of the last `tick`, so that each command starts
   * when the previous one ended.
   */
  now(): Instant {
    return this.last ?? this.clock.now();
  }

  tick(): Instant {
    const now = this.clock.now();
    if (this.last !== null) this.last = now;
    return now;
  }

  /**
   * Schedules a turn for after all ready input has been read. With a clock that has no event loop, the turn
   * runs immediately.
   */
  request(turner: TurnParticipant): void {
    this.waiting.add(turner);
    this.schedule();
  }

  private schedule(): void {
    if (this.isScheduled || this.last !== null || this.waiting.size === 0) return;
    if (this.clock.nextTurn === undefined) return this.run();
    this.isScheduled = true;
    this.clock.nextTurn(() => {
      this.isScheduled = false;
      this.run();
    });
  }

  /**
   * Runs this participant's commands immediately, or schedules them if another participant's commands are
   * running.
   */
  demand(turner: TurnParticipant): void {
    if (this.last === null) this.run([turner]);
    else this.request(turner);
  }

  private run(turners: Iterable<TurnParticipant> = this.waiting): void {
    if (this.last !== null) return;
    const { waiting } = this;
    const served: TurnParticipant[] = [];
    this.last = this.clock.now();
    this.untilMs = this.last.monoMs + TURN_MS;
    try {
      this.atOnce(() => {
        for (const turner of turners) {
          waiting.delete(turner);
          served.push(turner);
          turner.runTurn();
          if (this.isOver) break;
        }
      });
      for (const turner of served) turner.endTurn();
    } finally {
      this.last = null;
    }
    this.schedule();
  }
}
