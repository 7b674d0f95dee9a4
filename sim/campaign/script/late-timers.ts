/**
 * Makes the application's timers fire late, as on a busy machine. A script stands for several processes, so one late timer does not
 * stop the others. But code may rely on the order of timers that were set together or with the same delay, so these keep their order.
 */
import { createDraw } from "../../engine/kernel/draw.ts";
import type { DueTimer } from "../../engine/run/script/script-loop.ts";

export const TIMER_LATE_MS_MAX = 2000;
/** Each seed has one of these chances that a timer is late. */
const CHANCES = [0, 0.1, 0.25, 0.5, 0.5];
/** The parts of the maximum up to which a timer is late. */
const SCALES = [0.01, 0.1, 1, 1];

/** @returns a function that tells how many microseconds a timer that is due must still wait */
export function lateTimers(seed: number, lateMsMax: number): (timer: DueTimer, nowUs: number) => number {
  const draws = createDraw(seed).at("late-timers");
  const chance = draws.pick("chance", CHANCES);
  let held: (DueTimer & { readonly untilUs: number })[] = [];
  let count = 0;
  return (timer, nowUs) => {
    const { step, startUs, delayMs } = timer;
    if (delayMs === 0) return 0;
    const draw = draws.at(count++);
    // The waits of `sim` belong to the test, and are late only to stay behind a timer of the application.
    const isLate = !step.what.startsWith("sim.") && draw.uniform("late") < chance;
    const ownUs = isLate
      ? Math.round(draw.between("by", 0, 1000 * lateMsMax * draw.pick("scale", SCALES)))
      : 0;
    held = held.filter(({ untilUs }) => untilUs >= nowUs);
    const untilUs = held
      .filter((other) => other.startUs === startUs || other.delayMs === delayMs)
      .reduce((us, other) => Math.max(us, other.untilUs + 1), nowUs + ownUs);
    if (untilUs > nowUs) held.push({ ...timer, untilUs });
    return untilUs - nowUs;
  };
}
