import { bestOf, type Bound, meets, worstOf } from "../../engine/check/measures/bounds.ts";
import { measureByName } from "../../engine/check/measures/index.ts";
import { withCalibrationError } from "./model-error.ts";
import { type Estimate, seedsToSeparate, seedsToShrinkUnseen, withFailures } from "./statistics.ts";

/** The verdict on a bound. Only a candidate whose bounds are all "met" can be recommended. */
export type BoundOutcome = "met" | "missed" | "undecided" | "no-evidence";

/**
 * Judges an estimate against a bound. If the runs ended too early, the bound is met only if longer runs would
 * meet it too. A bound that allows no failure or violation is met only if the policy guarantees that.
 */
export function verdictOf(bound: Bound, estimate: Estimate): BoundOutcome {
  if (estimate.shortRun?.isAboveZero === true && bound.limit === 0) return "missed";
  if (estimate.shortRun?.isNoise === true || estimate.isPending) return "undecided";
  const verdict = measuredVerdict(bound, estimate);
  if (verdict === "met" && missingGuarantee(bound, estimate) !== undefined) return "undecided";
  if (verdict !== "met" || estimate.shortRun === undefined) return verdict;
  const { atMost } = estimate.shortRun;
  return atMost !== undefined && meets(bound, atMost) ? "met" : "undecided";
}

/**
 * Says why runs without an exception do not meet a bound, in words that follow "but". A worst case needs no
 * guarantee, because its bound is only about the runs, and the report says how many others could miss it.
 */
export function missingGuarantee(bound: Bound, { unguaranteed }: Estimate): string | undefined {
  if (!allowsNoException(bound)) return undefined;
  const { guarantee, countsFailures, isOfRun } = measureByName(bound.measure) ?? {};
  return guarantee === undefined && countsFailures && !isOfRun ? "no guarantee rules one out" : unguaranteed;
}

/**
 * A bound is met or missed if the whole 95% interval lies on one side of its limit. A worst case must hold in
 * every run.
 */
function measuredVerdict(bound: Bound, estimate: Estimate): BoundOutcome {
  if (estimate.endlessCount !== undefined) return "missed";
  const failedCount = estimate.perRun?.failedCounts[bound.text];
  if (failedCount !== undefined) return failedCount > 0 ? "missed" : "met";
  const { value, low, high, isOpen } = withCalibrationError(withFailures(estimate));
  if (value === null) return "no-evidence";
  if (allowsNoException(bound)) return meets(bound, value) ? "met" : "missed";
  const highest = isOpen === true ? Infinity : high;
  if (meets(bound, worstOf(bound, value, low, highest))) return "met";
  return meets(bound, bestOf(bound, value, low, highest)) ? "undecided" : "missed";
}

/**
 * Whether a bound means "never" or "always". No number of runs proves that, so runs can only show an
 * exception.
 */
export function allowsNoException({ measure, operator, limit }: Bound): boolean {
  if (limit === 0) return operator === "=" || operator === "<=";
  return limit === 1 && measureByName(measure)?.unit === "share" && (operator === "=" || operator === ">=");
}

/** Whether the calibration's error would leave a bound undecided, wherever in its interval the value lies. */
export function isWithinCalibrationError({ limit }: Bound, estimate: Estimate): boolean {
  const { low, high } = withCalibrationError({ ...estimate, low: estimate.high, high: estimate.low });
  return low < limit && limit < high;
}

/** About how many seeds would decide an undecided bound. Null if that cannot be estimated. */
export function seedsToDecide({ measure, limit }: Bound, estimate: Estimate, seeds: number): number | null {
  const { value, low, high, isOpen } = withFailures(estimate);
  if (value === null || isOpen === true || estimate.shortRun !== undefined) return null;
  // Require the value to clear the limit by the calibration's error as well, because more seeds do not reduce
  // that error.
  const factors = withCalibrationError({ ...estimate, low: 1, high: 1 });
  const [gap, margin] =
    value < limit ? [limit / factors.high - value, high - value] : [value - limit / factors.low, value - low];
  const isUnseen = value === 0 || (value === 1 && measureByName(measure)?.unit === "share");
  return (isUnseen ? seedsToShrinkUnseen : seedsToSeparate)({ gap, margin, seeds });
}
