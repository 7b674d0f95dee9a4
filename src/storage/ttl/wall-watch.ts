import type { Clock, Instant } from "@phyxius/clock";

/**
 * How often to re-read the clocks to confirm a step. A process pause between the two readings can fake one,
 * but rarely repeatedly.
 */
const REREADS_MAX = 4;

/**
 * Detects that the wall clock has jumped relative to the monotonic clock. That happens when it is set, after
 * the machine has slept (which stops the monotonic clock), and when a paused virtual machine corrects its
 * time. A process cannot tell a sleep from a wall clock that was set forward.
 */
export class WallWatch {
  private readonly clock: Pick<Clock, "now">;
  private readonly toleranceMs: number;
  /** Wall time minus monotonic time at the last reading, or NaN before the first. */
  private aheadMs = Number.NaN;

  /** @param toleranceMs smaller steps are ignored, because clocks round and are continually adjusted */
  constructor(clock: Pick<Clock, "now">, toleranceMs: number) {
    this.clock = clock;
    this.toleranceMs = toleranceMs;
  }

  /**
   * Returns how far the wall clock has jumped since the last call: usually 0, and negative if it was set
   * back.
   *
   * @param now the current clock reading
   */
  step(now: Instant): number {
    const aheadMs = aheadOf(now);
    const movedMs = aheadMs - this.aheadMs;
    if (movedMs > this.toleranceMs || movedMs < -this.toleranceMs) return this.confirmStep(movedMs);
    this.aheadMs = aheadMs;
    return 0;
  }

  private confirmStep(firstMs: number): number {
    let movedMs = firstMs;
    for (let looks = 0; looks < REREADS_MAX && Math.abs(movedMs) > this.toleranceMs; looks++) {
      const againMs = aheadOf(this.clock.now()) - this.aheadMs;
      if (Math.abs(againMs) < Math.abs(movedMs)) movedMs = againMs;
    }
    this.aheadMs += movedMs;
    return Math.abs(movedMs) > this.toleranceMs ? movedMs : 0;
  }
}

function aheadOf({ wallMs, monoMs }: Instant): number {
  return wallMs - monoMs;
}

/**
 * Returns a function that reads wall time, compensated for later backward steps that exceed `toleranceMs`.
 */
export function wallNotSetBack(clock: Pick<Clock, "now">, toleranceMs: number): () => number {
  const watch = new WallWatch(clock, toleranceMs);
  // Take a baseline reading now, because the clock may step before the first call.
  watch.step(clock.now());
  let backMs = 0;
  return () => {
    const now = clock.now();
    backMs = Math.max(0, backMs - watch.step(now));
    return now.wallMs + backMs;
  };
}
