import type { Kernel } from "../kernel/kernel.ts";

/** The pauses between looks grow by this factor, so looks do not keep step with periodic work, and a long wait takes few of them. */
const GROWTH = 1.3;
const FIRST_STEP_US = 3000;
const STEP_US_MAX = 2_000_000;

/** Runs until something holds, or else to `limitUs`. Looking changes nothing in the run. @returns whether it holds */
export async function runUntil(kernel: Kernel, holds: () => boolean, limitUs: number): Promise<boolean> {
  for (let stepUs = FIRST_STEP_US; !holds(); stepUs = Math.min(STEP_US_MAX, Math.round(stepUs * GROWTH))) {
    if (kernel.nowUs >= limitUs) return false;
    await kernel.run(Math.min(limitUs, kernel.nowUs + stepUs));
  }
  return true;
}
