import { measureByName } from "../../engine/check/measures/index.ts";
import type { StudyReport } from "./explore.ts";
import type { StudyRow } from "./study-row.ts";
import { areWithinError } from "./model-error.ts";
import { isSignificant, NO_ESTIMATE, withFailures } from "./statistics.ts";
import { sumOf } from "../../engine/kernel/collections.ts";

/** One policy dominates another under a condition: it is better in some measure and worse in none. */
export interface Dominance {
  readonly condition: string;
  readonly better: string;
  readonly worse: string;
  /**
   * The measures in which the dominating policy is significantly better: the confidence intervals do not
   * overlap, and the report's table does not show the two as equal.
   */
  readonly by: readonly string[];
}

/**
 * Finds which policies dominate others, condition by condition. A better value must be better beyond its
 * interval. A worse share always prevents dominance, because intervals of rare events such as lost data are
 * wide. Another worse value, such as a latency, prevents it only beyond the other policy's interval. A policy
 * with unfinished runs dominates no other, nor does one that lacks evidence which the other has. A policy
 * that does not support the workload is left out.
 *
 * If one of the two is the baseline, the table shows their paired difference, and the verdict must agree with
 * it: an insignificant difference is no advantage, and a significant disadvantage prevents dominance.
 */
export function dominancesOf(report: StudyReport): Dominance[] {
  return report.conditions.flatMap((condition) => {
    const rows = report.rows.filter((row) => row.condition === condition && row.unsupported === undefined);
    return rows.flatMap((better) =>
      rows.flatMap((worse): Dominance[] => {
        const comparisons = report.measures.map((name, index) => {
          const unpaired = compare(name, better, worse, index);
          const paired = comparePaired(report, better, worse, index) ?? unpaired;
          if (paired === "worse" || unpaired === "worse") return "worse";
          return paired === unpaired ? paired : "equal";
        });
        if (better === worse || better.failed.count > 0 || comparisons.includes("worse")) return [];
        const by = report.measures.filter((_, index) => comparisons[index] === "better");
        return by.length === 0 ? [] : [{ condition, better: better.policy, worse: worse.policy, by }];
      }),
    );
  });
}

type Comparison = "better" | "worse" | "equal";

/**
 * Compares `a` with `b` in one measure by their paired difference. Null if the report has none for this pair.
 */
function comparePaired(
  { baseline, measures }: StudyReport,
  a: StudyRow,
  b: StudyRow,
  index: number,
): Comparison | null {
  if (a.policy !== baseline && b.policy !== baseline) return null;
  const difference = (a.policy === baseline ? b : a).differences[index];
  if (difference === undefined || difference.value === null) return null;
  if (!isSignificant(difference)) return "equal";
  const isLess = a.policy === baseline ? difference.low > 0 : difference.high < 0;
  return isLess === (measureByName(measures[index] ?? "")?.better === "less") ? "better" : "worse";
}

function compare(name: string, a: StudyRow, b: StudyRow, index: number): Comparison {
  const [ours, theirs] = [
    withFailures(a.estimates[index] ?? NO_ESTIMATE),
    withFailures(b.estimates[index] ?? NO_ESTIMATE),
  ];
  if ((ours.endlessCount ?? 0) > (theirs.endlessCount ?? 0)) return "worse";
  if (theirs.value === null) return "equal";
  if (ours.value === null) return "worse";
  // An infinite latency means that the quantile falls among failed operations. If both are infinite, compare
  // the success rates, which may be very different.
  if (ours.value === Infinity)
    return theirs.value === Infinity && successShare(a) >= successShare(b) ? "equal" : "worse";
  if (areWithinError(ours, theirs)) return "equal";
  const { better, unit } = measureByName(name) ?? {};
  const sign = better === "less" ? 1 : -1;
  const isRare = unit === "share" || unit === "per thousand";
  const theirWorst = isRare ? theirs.value : sign > 0 ? theirs.high : theirs.low;
  if (sign * (ours.value - theirWorst) > 0) return "worse";
  const isApart = sign > 0 ? ours.high < theirs.low : ours.low > theirs.high;
  return isApart ? "better" : "equal";
}

function successShare({ curves: { answered, called } }: StudyRow): number {
  return sumOf(answered, (count) => count) / sumOf(called, (count) => count);
}
