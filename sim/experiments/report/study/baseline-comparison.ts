import { listed } from "../../../engine/check/wording.ts";
import { groupBy, sumOf } from "../../../engine/kernel/collections.ts";
import { comparePaired } from "../../study/dominance.ts";
import type { StudyReport } from "../../study/explore.ts";
import { counted } from "../../../campaign/report/text/units.ts";

/** Summarizes the paired differences between a policy and the baseline. Null if no condition allows a comparison. */
export function baselineComparisonText(report: StudyReport, policy: string): string | null {
  const { baseline, measures, conditions } = report;
  const rows = report.rows.filter(({ unsupported }) => unsupported === undefined);
  const pairs = rows
    .filter((row) => row.policy === policy)
    .flatMap((row) => {
      const base = rows.find((each) => each.policy === baseline && each.condition === row.condition);
      return base === undefined ? [] : [{ row, base }];
    });
  const compared = measures.map((name, index) => ({
    name,
    results: pairs.flatMap(({ row, base }) => comparePaired(report, row, base, index) ?? []),
  }));
  const unpaired = compared.filter(({ results }) => results.length === 0).map(({ name }) => name);
  if (unpaired.length === measures.length) return null;
  const parts = (["better", "worse"] as const).flatMap((side) => {
    const names = compared
      .map(({ name, results }) => ({ name, count: results.filter((each) => each === side).length }))
      .filter(({ count }) => count > 0)
      .sort((a, b) => b.count - a.count)
      .map(({ name, count }, place) =>
        conditions.length === 1
          ? name
          : `${name} (${count}${place === 0 ? ` of ${conditions.length} conditions` : ""})`,
      );
    return names.length === 0 ? [] : [`${side} in ${listed(names)}`];
  });
  const verdict = parts.length === 0 ? "shows no significant difference" : `is ${parts.join("; ")}`;
  return `${policy} ${verdict}${unpaired.length === 0 ? "" : ` (${listed(unpaired)} could not be compared)`}.`;
}

/** Reports the runs that never recovered. They have no measured value, so the paired differences do not show them. */
export function endlessTexts({ rows, measures }: StudyReport): string[] {
  return [...groupBy(rows, ({ policy }) => policy)].flatMap(([policy, own]) =>
    measures.flatMap((name, index) => {
      const runCount = sumOf(own, ({ estimates }) => estimates[index]?.endlessCount ?? 0);
      return runCount === 0 ? [] : [`${policy} never recovered in ${counted(runCount, "run")} (${name}).`];
    }),
  );
}
