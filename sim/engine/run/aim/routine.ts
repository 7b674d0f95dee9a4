/**
 * Tells the steps that break the routine of a machine from its heartbeats and its polling: a vote, the first message of a new leader,
 * the release of a lock, a retry. Counting would not do, since faults make such steps frequent.
 */

/** What comes again sooner is routine. */
const QUIET_US = 250_000;
/** So is what comes after the same time as before, give or take this share. */
const JITTER = 0.1;
/** The same message to the other peers counts like the first. */
const TOGETHER_US = 20_000;

interface Rhythm {
  lastUs: number;
  /** The last gap that was longer than `QUIET_US`. At first the time since the start, as for a timer that was set then. */
  gapUs: number;
  unusualUntilUs: number;
}

/** @returns says whether a step is unusual, given its machine and kind as one text. Call it for every step */
export function createRoutine(): (step: string, nowUs: number) => boolean {
  const rhythms = new Map<string, Rhythm>();
  return (step, nowUs) => {
    let rhythm = rhythms.get(step);
    if (rhythm === undefined)
      rhythms.set(step, (rhythm = { lastUs: nowUs, gapUs: nowUs, unusualUntilUs: nowUs + TOGETHER_US }));
    const gapUs = nowUs - rhythm.lastUs;
    rhythm.lastUs = nowUs;
    if (gapUs > QUIET_US) {
      if (Math.abs(gapUs - rhythm.gapUs) > gapUs * JITTER) rhythm.unusualUntilUs = nowUs + TOGETHER_US;
      rhythm.gapUs = gapUs;
    }
    return nowUs <= rhythm.unusualUntilUs;
  };
}
