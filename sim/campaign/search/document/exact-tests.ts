/** Decides whether something happens in a larger share of one set of runs than of another. */

export interface Rate {
  readonly count: number;
  readonly runs: number;
}

/**
 * The one-sided p-value of Fisher's exact test: the probability that `now` would have at least this many
 * failures if all failures were spread randomly over both sides' runs.
 */
export function fisherTest(now: Rate, before: Rate): number {
  const [total, runs] = [now.count + before.count, now.runs + before.runs];
  // Work with logarithms, because the terms underflow for long campaigns.
  let logTerm =
    logChoose(now.runs, now.count) + logChoose(before.runs, before.count) - logChoose(runs, total);
  let sum = 0;
  for (let count = now.count; count <= Math.min(total, now.runs); count++) {
    sum += Math.exp(logTerm);
    logTerm += Math.log(
      ((now.runs - count) * (total - count)) / ((count + 1) * (before.runs - total + count + 1)),
    );
  }
  return Math.min(1, sum);
}

/**
 * The one-sided p-value of McNemar's exact test, from the numbers of seeds that fail on only one side. If a
 * code change only perturbs the runs, each such seed is equally likely to fail on either side.
 */
export function mcNemarTest(onlyNow: number, onlyBefore: number): number {
  const total = onlyNow + onlyBefore;
  let sum = 0;
  for (let count = onlyNow; count <= total; count++)
    sum += Math.exp(logChoose(total, count) - total * Math.LN2);
  return Math.min(1, sum);
}

/** The odds ratio of two rates. Unlike a plain ratio, it is also large for a rise from 80% to 100%. */
export function oddsRatio(now: Rate, before: Rate): number {
  const [up, down] = [now.count * (before.runs - before.count), before.count * (now.runs - now.count)];
  return up === down ? 1 : up / down;
}

function logChoose(n: number, k: number): number {
  let sum = 0;
  for (let at = 1; at <= Math.min(k, n - k); at++) sum += Math.log((n - at + 1) / at);
  return sum;
}
