import type { Kernel } from "../../kernel/kernel.ts";

/**
 * A machine's hardware clock. It keeps running across incarnations, since a crash often ends only a process.
 * It counts whole microseconds on two tracks:
 * - The monotonic track runs at its own rate and never goes back.
 * - The wall track is the monotonic one plus an offset, which may jump.
 *
 * Without faults, both show the kernel's time.
 */
export interface HardwareClock {
  /** True if the clock has never differed from the kernel's time. */
  readonly isTrue: boolean;
  /** Called after each change of the clock's rate or offset. There is only one listener. */
  onChange: () => void;
  monoUsAt(us: number): number;
  /** The current reading of the wall clock, in microseconds since the start of the run. */
  wallUs(): number;
  /**
   * Returns the first virtual time at which the monotonic or wall clock will show `trackUs` or more, unless
   * its rate or offset changes.
   */
  dueUs(track: "mono" | "wall", trackUs: number): number;
  /**
   * Adds an error to the clock until `lift` is called with the same owner, usually a fault. Errors of several
   * owners add up.
   */
  impose(owner: object, error: ClockError): void;
  /**
   * Removes the clock error that a fault had imposed. The wall clock jumps back to the correct offset, while
   * the monotonic clock keeps any drift that it gained.
   */
  lift(owner: object): void;
}

export interface ClockError {
  /** How far the wall clock is ahead, in whole microseconds. Negative if it is behind. */
  readonly aheadUs?: number;
  /**
   * How much too fast the wall clock and the monotonic clock run, in parts per million. Negative if they run
   * too slow.
   */
  readonly ppm?: number;
}

/** A period in which the clock runs at a constant rate. It lasts until the next period begins. */
interface RatePeriod {
  readonly fromUs: number;
  readonly monoUs: number;
  readonly ppm: number;
}

interface ImposedError extends ClockError {
  readonly sinceUs: number;
}

/** @param uptimeUs the reading of the monotonic clock at the start of the run */
export function createHardwareClock(kernel: Kernel, uptimeUs = 0): HardwareClock {
  const runs: RatePeriod[] = [{ fromUs: 0, monoUs: uptimeUs, ppm: 0 }];
  const errors = new Map<object, ImposedError>();
  /** The wall clock's reading minus the monotonic clock's. */
  let differenceUs = -uptimeUs;

  const last = (): RatePeriod => runs.at(-1) as RatePeriod;

  function monoUsAt(us: number): number {
    let run = last();
    for (let i = runs.length - 2; us < run.fromUs && i >= 0; i--) run = runs[i] as RatePeriod;
    return shown(run, us);
  }

  function setRate(): void {
    let ppm = 0;
    for (const error of errors.values()) ppm += error.ppm ?? 0;
    const { nowUs } = kernel;
    if (ppm !== last().ppm) runs.push({ fromUs: nowUs, monoUs: monoUsAt(nowUs), ppm });
  }

  /** Once no drift is active, recomputes the wall offset to remove accumulated rounding errors. */
  function settle(): void {
    let aheadUs = 0;
    for (const error of errors.values()) {
      if (error.ppm !== undefined) return;
      aheadUs += error.aheadUs ?? 0;
    }
    differenceUs = kernel.nowUs + aheadUs - monoUsAt(kernel.nowUs);
  }

  const clock: HardwareClock & { isTrue: boolean } = {
    isTrue: uptimeUs === 0,
    onChange: () => {},
    monoUsAt,
    wallUs: () => monoUsAt(kernel.nowUs) + differenceUs,
    dueUs(track, trackUs) {
      const run = last();
      const monoUs = track === "wall" ? trackUs - differenceUs : trackUs;
      if (Math.abs(monoUs) > FAR_US) return monoUs;
      let us = Math.ceil(run.fromUs + (monoUs - run.monoUs) / (1 + run.ppm / MILLION));
      // Correct the rounding error of the division, which may be one microsecond in either direction.
      while (shown(run, us) < monoUs) us++;
      while (shown(run, us - 1) >= monoUs) us--;
      return us;
    },
    impose(owner, error) {
      clock.isTrue = false;
      errors.set(owner, { ...error, sinceUs: kernel.nowUs });
      differenceUs += error.aheadUs ?? 0;
      setRate();
      clock.onChange();
    },
    lift(owner) {
      const error = errors.get(owner);
      if (error === undefined) return;
      errors.delete(owner);
      const { aheadUs = 0, ppm = 0, sinceUs } = error;
      differenceUs -= aheadUs + Math.trunc(((kernel.nowUs - sinceUs) * ppm) / MILLION);
      setRate();
      settle();
      clock.onChange();
    },
  };
  return clock;
}

const MILLION = 1_000_000;
/**
 * A hundred years. This is longer than any run, and beyond it fractions of a microsecond are no longer exact.
 */
const FAR_US = 3_155_760_000_000_000;

/**
 * The monotonic reading at a virtual time within a period. It is rounded down, and never decreases with time.
 */
function shown({ fromUs, monoUs, ppm }: RatePeriod, us: number): number {
  const elapsedUs = us - fromUs;
  return monoUs + elapsedUs + Math.floor((elapsedUs * ppm) / MILLION);
}
