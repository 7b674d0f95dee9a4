import type { Clock } from "@phyxius/clock";

/** After this long, a step yields to other work. */
const STEP_MS = 2;
export const PAUSE_MS = 10;
/** Scans may use at most 1 / `SHARE` of the node's time. */
const SHARE = 20;
/**
 * A step is counted as at most this long. Any more means that the process was paused, rather than working.
 */
const WORK_MS_MAX = 50;

/**
 * Limits the impact of scans over many records. Steps are short, and each scan is followed by a rest
 * proportional to its cost. In simulations time stands still during a step, so this limits nothing there.
 */
export interface ShortSteps {
  begin(): void;
  isLong(): boolean;
  end(): void;
  rest(): void;
  mayBegin(): boolean;
}

export function createShortSteps(clock: Clock, restMsMax: number): ShortSteps {
  const nowMs = (): number => clock.now().monoMs;
  let stepMs = 0;
  let spentMs = 0;
  let restsUntilMs = Number.NEGATIVE_INFINITY;
  return {
    begin() {
      stepMs = nowMs();
    },
    isLong: () => nowMs() - stepMs >= STEP_MS,
    end() {
      spentMs += Math.min(WORK_MS_MAX, nowMs() - stepMs);
    },
    rest() {
      restsUntilMs = nowMs() + Math.min(restMsMax, SHARE * spentMs);
      spentMs = 0;
    },
    mayBegin: () => nowMs() >= restsUntilMs,
  };
}
