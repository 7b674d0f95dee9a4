/**
 * A clock of a fuzzer's own, which goes to its next timer whenever nothing else happens. Seconds there cost the simulation no time,
 * and no machine stands still, so a fuzzer knows exactly when something must be over.
 */
import { type Clock, createControlledClock, ms } from "@phyxius/clock";
import { problemOf } from "../../workload/api/api-call.ts";
import { type Shift, shifted } from "./skew.ts";

export const START_MS = 1_800_000_000_000;
/** If nothing stirs for so many turns of the promise queue, all wait for a timer. */
const QUIET_TURNS = 100;
/** Without any timer, only work on simulated files can go on. It ends within so many times as many turns. */
const IDLE_ROUNDS = 50;
const LOOK_MS = 20;

export interface VirtualTime {
  readonly clock: Clock;
  /** Sets the clock. */
  readonly shift: Shift;
  readonly pass: (durationMs: number) => Promise<void>;
  /** Lets time pass until something is true. Returns how long that took, or Infinity. */
  readonly until: (limitMs: number, isTrue: () => boolean) => Promise<number>;
  /** Whether something becomes true within that time. */
  readonly within: (limitMs: number, isTrue: () => boolean) => Promise<boolean>;
  /** From now on, each look at the clock takes that long, as if nodes computed in between. Timers do not notice. */
  readonly slowDown: (lookMs: () => number) => void;
  /** The most time that such looks have taken in one turn of the promise queue. */
  readonly longestTurnMs: () => number;
  /** Something has happened, so the next timer must wait. A look at the clock says that by itself. */
  readonly stir: () => void;
  /** How often something has happened since time last passed. */
  readonly stirsAtOnce: () => number;
  /** Lets time pass until the call has ended. Returns the text that it gives or the error that it throws, or null. */
  readonly drive: (call: Promise<unknown>) => Promise<string | null>;
}

/** @param longestMs a call that takes longer counts as one that never ends */
export function createVirtualTime(longestMs = 60_000): VirtualTime {
  const timers = createControlledClock({ initialTime: START_MS });
  const shift = { wallMs: 0, monoMs: 0 };
  const shown = shifted(timers, shift);
  let quietTurns = 0;
  const turn = { spentMs: 0, longestMs: 0 };
  let drawLookMs = (): number => 0;
  let stirs = 0;
  const pass = (durationMs: number): Promise<void> => timers.sleep(ms(durationMs));

  function stir(): void {
    quietTurns = 0;
    stirs++;
  }

  function now(): ReturnType<Clock["now"]> {
    stir();
    const lookMs = drawLookMs();
    turn.spentMs += lookMs;
    turn.longestMs = Math.max(turn.longestMs, turn.spentMs);
    shift.wallMs += lookMs;
    shift.monoMs += lookMs;
    return shown.now();
  }

  async function until(limitMs: number, isTrue: () => boolean): Promise<number> {
    let passedMs = 0;
    for (; !isTrue(); passedMs += LOOK_MS) {
      if (passedMs >= limitMs) return Infinity;
      await pass(LOOK_MS);
    }
    return passedMs;
  }

  async function drive(call: Promise<unknown>): Promise<string | null> {
    const untilMs = timers.now().monoMs + longestMs;
    let problem: string | null | undefined;
    void call.catch(problemOf).then((end) => (problem = typeof end === "string" ? end : null));
    for (let idleRounds = 0; idleRounds < IDLE_ROUNDS && timers.now().monoMs <= untilMs;) {
      for (quietTurns = 0; quietTurns < QUIET_TURNS; quietTurns++) {
        await Promise.resolve();
        turn.spentMs = 0;
      }
      if (problem !== undefined) return problem;
      idleRounds = timers.getPendingTimerCount() === 0 ? idleRounds + 1 : 0;
      stirs = 0;
      if (idleRounds === 0) timers.tick();
    }
    return "a call never ended";
  }

  return {
    clock: { ...shown, now },
    shift,
    pass,
    until,
    within: async (limitMs, isTrue) => (await until(limitMs, isTrue)) < Infinity,
    slowDown: (lookMs) => void (drawLookMs = lookMs),
    longestTurnMs: () => turn.longestMs,
    stir,
    stirsAtOnce: () => stirs,
    drive,
  };
}
