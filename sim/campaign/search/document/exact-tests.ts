/** Decides whether something happens in a larger share of one set of runs than of another. */

export interface Rate {
  readonly count: number;
  readonly runs: number;
}

/**
 * The p-value of Fisher's exact test, one-sided. If all failures were dealt to the runs of both sides at random, this is the
 * probability that `now` would get at least as many as it has.
 */
export function fisherTest(now: Rate, before: Rate): number {
  const [total, runs] = [now.count + before.count, now.runs + before.runs];
  // Logarithms, because the terms of long campaigns underflow.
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
 * The p-value of McNemar's exact test, one-sided, from the numbers of seeds that fail on only one side. An edit that merely
 * changes what seeds do makes each of them a coin toss.
 */
export function mcNemarTest(onlyNow: number, onlyBefore: number): number {
  const total = onlyNow + onlyBefore;
  let sum = 0;
  for (let count = onlyNow; count <= total; count++)
    sum += Math.exp(logChoose(total, count) - total * Math.LN2);
  return Math.min(1, sum);
}

/** Unlike a ratio of rates, this is also large for a rise from 80% to 100%. */
export function oddsRatio(now: Rate, before: Rate): number {
  const [up, down] = [now.count * (before.runs - before.count), before.count * (now.runs - now.count)];
  return up === down ? 1 : up / down;
}

function logChoose(n: number, k: number): number {
  let sum = 0;
  for (let at = 1; at <= Math.min(k, n - k); at++) sum += Math.log((n - at + 1) / at);
  return sum;
}
