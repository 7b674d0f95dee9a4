/**
 * Distinguishes unusual steps (a vote, a new leader's first message, a lock release, a retry) from periodic
 * ones such as heartbeats and polling. It uses timing instead of counts, because faults make the unusual
 * steps frequent.
 */

/** A step that recurs within this time is routine. */
const QUIET_US = 250_000;
/** A step is also routine if its interval differs from its previous interval by at most this fraction. */
const JITTER = 0.1;
/**
 * After a step is classed as unusual, its repetitions within this time are unusual too. This covers all
 * messages of one broadcast.
 */
const TOGETHER_US = 20_000;

interface Rhythm {
  lastUs: number;
  /**
   * The last interval longer than `QUIET_US`. Initially it is the time since the run began, as for a timer
   * set at startup.
   */
  gapUs: number;
  unusualUntilUs: number;
}

/**
 * @returns a function that says whether a step, named by its machine and kind, is unusual. It must be called
 * for every step
 */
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
