/** Plans the rounds in which a change and its base run the same new seeds. */
import type { JudgedFailure } from "./baseline.ts";

const FIRST_ROUND_SEEDS = 32;
/** A round is planned to use only this fraction of the remaining time, because run times vary. */
const TIME_SHARE = 0.7;

/**
 * The number of seeds in the next round of comparing a change with its base commit, or 0 if there is no time
 * for one. Rounds double in size while they fit into the time, because only a round that both commits finish
 * can be compared seed by seed. No size occurs twice, since `samples.ts` pairs rounds by their size.
 * @param affordable how many seeds both commits can run in the time that is left
 */
export function nextRoundSize(earlier: readonly number[], affordable: number): number {
  const wanted = FIRST_ROUND_SEEDS * 2 ** earlier.length;
  let size = Math.min(wanted, Math.max(1, Math.floor(TIME_SHARE * affordable)));
  while (earlier.includes(size)) size--;
  return size;
}

/**
 * Returns the failures that need more seeds for a verdict. Known failures are left out once their policy
 * clearly has a new one.
 */
export function unsettledFailures(judged: readonly JudgedFailure[]): JudgedFailure[] {
  const failed = new Set(
    judged
      .filter(({ verdict, needsRuns }) => verdict !== "known" && !needsRuns)
      .map(({ failure }) => failure.policy),
  );
  return judged.filter(
    ({ failure, verdict, needsRuns }) => needsRuns && (verdict !== "known" || !failed.has(failure.policy)),
  );
}
