import type { ControlledClock } from "@phyxius/clock";

export const STEP_MS = 50;
const TURNS_PER_STEP = 60;

/** Lets time pass on a clock of the check's own until something is true. Returns how long that took, or Infinity. */
export async function timeUntil(
  clock: ControlledClock,
  limitMs: number,
  isTrue: () => boolean,
): Promise<number> {
  for (let passedMs = 0; passedMs <= limitMs; passedMs += STEP_MS) {
    for (let turn = 0; turn < TURNS_PER_STEP; turn++) await Promise.resolve();
    if (isTrue()) return passedMs;
    clock.advanceBy(STEP_MS);
  }
  return Infinity;
}
