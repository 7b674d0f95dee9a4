import type { Kernel } from "../../kernel/kernel.ts";

/**
 * The clock of a machine's hardware. It runs on through all incarnations of the machine, as a crash often ends only
 * a process. It counts whole microseconds on two tracks:
 *
 * - The monotonic track runs at its own rate and never goes back.
 * - The wall track is the monotonic one plus a difference, which may jump.
 *
 * Without faults, both show the time of the kernel.
 */
export interface HardwareClock {
  /** True if the clock has never differed from the kernel's time. */
  readonly isTrue: boolean;
  /** Called after each change of the rate or of the difference. Only the last listener is called. */
  onChange: () => void;
  /** What the monotonic track shows at a moment of virtual time. */
  monoUsAt(us: number): number;
  /** What the wall track shows now, in microseconds since the start of the run. */
  wallUs(): number;
  /** The first moment of virtual time at which the track shows `trackUs` or more, if nothing changes. */
  dueUs(track: "mono" | "wall", trackUs: number): number;
  /** Adds an error to the clock until its owner lifts it. Errors of several owners add up. */
  impose(owner: object, error: ClockError): void;
  /**
   * Removes an error. The wall track steps to where it would be without it. The monotonic track keeps its
   * lead.
   */
  lift(owner: object): void;
}

/** An error of a clock. */
export interface ClockError {
  /** How far the wall track is ahead, in whole microseconds. Negative if it is behind. */
  readonly aheadUs?: number;
  /** By how many millionths both tracks run too fast. Negative if they run too slow. */
  readonly ppm?: number;
}

/** A period with a constant rate, up to the beginning of the next one. */
interface Run {
  readonly fromUs: number;
  readonly monoUs: number;
  readonly ppm: number;
}

interface Active extends ClockError {
  readonly sinceUs: number;
}

/** @param uptimeUs what the monotonic track shows at the start of the run */
export function createHardwareClock(kernel: Kernel, uptimeUs = 0): HardwareClock {
  const runs: Run[] = [{ fromUs: 0, monoUs: uptimeUs, ppm: 0 }];
  const errors = new Map<object, Active>();
  /** The wall track minus the monotonic one. */
  let differenceUs = -uptimeUs;

  const last = (): Run => runs.at(-1) as Run;

  function monoUsAt(us: number): number {
    let run = last();
    for (let i = runs.length - 2; us < run.fromUs && i >= 0; i--) run = runs[i] as Run;
    return shown(run, us);
  }

  function setRate(): void {
    let ppm = 0;
    for (const error of errors.values()) ppm += error.ppm ?? 0;
    const { nowUs } = kernel;
    if (ppm !== last().ppm) runs.push({ fromUs: nowUs, monoUs: monoUsAt(nowUs), ppm });
  }

  /** When no drift is left, this removes what rounding has left over. */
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
      // The division may be off by one in either direction.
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

/** What the clock shows. The result never decreases with time, and never exceeds the exact product. */
function shown({ fromUs, monoUs, ppm }: Run, us: number): number {
  const elapsedUs = us - fromUs;
  return monoUs + elapsedUs + Math.floor((elapsedUs * ppm) / MILLION);
}
