/**
 * Keeps delayed timers in order. A script simulates several processes, so one late timer does not delay all
 * the others. But code may rely on the order of timers that were set at the same time or with the same delay,
 * so those wait for each other.
 */
import type { DueTimer } from "../../engine/run/script/script-loop.ts";

export class LateTimers {
  private held: (DueTimer & { readonly untilUs: number })[] = [];

  /**
   * @param lateUs how late a fault makes this timer
   * @returns how many microseconds the timer must still wait
   */
  waitUs(timer: DueTimer, nowUs: number, lateUs: number): number {
    this.held = this.held.filter(({ untilUs }) => untilUs >= nowUs);
    const untilUs = this.held
      .filter(({ startUs, delayMs }) => startUs === timer.startUs || delayMs === timer.delayMs)
      .reduce((us, other) => Math.max(us, other.untilUs + 1), nowUs + lateUs);
    if (untilUs > nowUs) this.held.push({ ...timer, untilUs });
    return untilUs - nowUs;
  }
}
