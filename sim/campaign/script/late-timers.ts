/**
 * Makes the application's timers fire late, as on a busy machine. A script stands for several processes, so one late timer does not
 * stop the others. But code may rely on the order of timers that were set together or with the same delay, so these keep their order.
 */
import { createDraw } from "../../engine/kernel/draw.ts";
import type { DueTimer } from "../../engine/run/script/script-loop.ts";

export const TIMER_LATE_MS_MAX = 2000;
/** In each seed, each delay has one of these chances to be late. So a job can be slow while its rivals keep polling on time. */
const CHANCES = [0, 0, 0.5, 0.75];
/** The parts of the maximum up to which a timer is late. */
const SCALES = [0.01, 0.1, 1, 1];

/**
 * @param faultEndUs when the faults of the timer's machine end. A late timer waits for that, as its process shares the machine's trouble
 * @returns a function that tells how many microseconds a timer that is due must still wait
 */
export function lateTimers(
  seed: number,
  lateMsMax: number,
  faultEndUs: (timer: DueTimer) => number = () => 0,
): (timer: DueTimer, nowUs: number) => number {
  const draws = createDraw(seed).at("late-timers");
  let held: (DueTimer & { readonly untilUs: number })[] = [];
  let count = 0;
  return (timer, nowUs) => {
    const { step, startUs, delayMs } = timer;
    if (delayMs === 0) return 0;
    const draw = draws.at(count++);
    const chance = draws.pick(`chance/${delayMs}`, CHANCES);
    // The waits of `sim` belong to the test, and are late only to stay behind a timer of the application.
    const isLate = (delayMs === null || !step.what.startsWith("sim.")) && draw.uniform("late") < chance;
    const drawnUs = draw.between("by", 0, 1000 * lateMsMax * draw.pick("scale", SCALES));
    const ownUs = isLate
      ? Math.round(Math.min(1000 * lateMsMax, Math.max(drawnUs, faultEndUs(timer) - nowUs)))
      : 0;
    if (delayMs === null) return ownUs;
    held = held.filter(({ untilUs }) => untilUs >= nowUs);
    const untilUs = held
      .filter((other) => other.startUs === startUs || other.delayMs === delayMs)
      .reduce((us, other) => Math.max(us, other.untilUs + 1), nowUs + ownUs);
    if (untilUs > nowUs) held.push({ ...timer, untilUs });
    return untilUs - nowUs;
  };
}
