/**
 * Estimates the current rate of queries from a sample of them. A long average removes the noise of the
 * sample, but would also hide a surge. So the average restarts whenever a likelihood-ratio test finds that
 * the rate has changed, and the queries that the old estimate missed since the change are made up for. Time
 * is counted in ticks of equal length.
 */

/**
 * The G statistic (a likelihood-ratio test) above which the rate counts as changed. `anyTime` equals four
 * standard deviations, and `expected` applies where a change is likely.
 */
const THRESHOLD = { anyTime: 16, expected: 2 };
/** A change of the query rate counts as recent until this many more queries have been observed. */
const RECENT_QUERIES = 150;
/** The average covers at most this many queries, so that it follows a slow drift. */
const WINDOW_QUERIES = 1000;
const WINDOW_TICKS_MIN = 8;

/**
 * Returns a function that takes the number of queries in the tick that has just ended, and returns the
 * estimate for the next tick.
 *
 * @param expectedTicks when the rate is likely to change, such as at the start of a fault
 */
export function createLoadEstimator(expectedTicks: readonly number[]): (count: number) => number {
  // Running totals of the observed and estimated queries at the start of each tick.
  const observed = [0];
  const estimated = [0];
  let expected = expectedTicks.toSorted((a, b) => a - b);
  let [now, changedAt, windowFrom, balancedFrom, estimate] = [0, 0, 0, 0, 0];
  const since = (tick: number, totals = observed): number =>
    (totals[now] as number) - (totals[tick] as number);

  /** The G statistic for different Poisson rates before and after a tick. */
  function evidenceAt(tick: number): number {
    const [all, after] = [since(windowFrom), since(tick)];
    const even = (all * (now - tick)) / (now - windowFrom);
    return 2 * (logLikelihood(after, even) + logLikelihood(all - after, all - even));
  }

  function findChange(): number | undefined {
    const isPast = (tick: number): boolean =>
      tick <= windowFrom || (tick < now && since(tick) > RECENT_QUERIES);
    if (isPast(expected[0] ?? Infinity)) expected = expected.filter((tick) => !isPast(tick));
    for (const tick of expected) {
      if (tick > now - WINDOW_TICKS_MIN) break;
      if (evidenceAt(tick) > THRESHOLD.expected) return tick;
    }
    let best: number | undefined;
    let most = THRESHOLD.anyTime;
    for (let age = 1; now - age > windowFrom; age = Math.ceil(1.5 * age)) {
      const evidence = evidenceAt(now - age);
      if (evidence > most) [best, most] = [now - age, evidence];
    }
    return best;
  }

  return (count) => {
    observed.push((observed[now] as number) + count);
    estimated.push((estimated[now] as number) + estimate);
    now++;
    const change = findChange();
    if (change !== undefined) {
      // If the rate was steady for a long time before this change, the differences between earlier estimates
      // and observations are only noise. Do not compensate for them in later estimates.
      if (since(changedAt) - since(change) > RECENT_QUERIES) balancedFrom = change;
      changedAt = windowFrom = change;
    }
    // Average only over the later half of the time since the change, because a rate that has just jumped
    // usually keeps moving.
    while (
      now - windowFrom > WINDOW_TICKS_MIN &&
      (2 * windowFrom < now + changedAt || since(windowFrom) > WINDOW_QUERIES)
    )
      windowFrom++;
    const missed = since(balancedFrom) - since(balancedFrom, estimated);
    estimate = Math.max(0, (since(windowFrom) + missed) / Math.max(WINDOW_TICKS_MIN, now - windowFrom));
    return estimate;
  };
}

function logLikelihood(count: number, mean: number): number {
  return count > 0 && mean > 0 ? count * Math.log(count / mean) : 0;
}
