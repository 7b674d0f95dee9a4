import type { StudyReport } from "../../study/explore.ts";

/** The measures for which at least one policy has a value under a condition, each with its index in the estimates. */
export function measuresUnder(report: StudyReport, condition: string): { name: string; index: number }[] {
  const rows = report.rows.filter((row) => row.condition === condition);
  const isMeasured = (index: number): boolean =>
    rows.some(({ estimates }) => {
      const { value = null, endlessCount, failedFrom } = estimates[index] ?? {};
      return value !== null || endlessCount !== undefined || failedFrom !== undefined;
    });
  return report.measures.map((name, index) => ({ name, index })).filter(({ index }) => isMeasured(index));
}

/** Removes the columns of a table that are empty in every row. */
export function withoutEmptyColumns<Column, Cell extends string | { readonly html: string }>(
  columns: readonly Column[],
  rows: readonly (readonly Cell[])[],
): { columns: Column[]; rows: Cell[][] } {
  const isEmpty = (cell: Cell | undefined): boolean => (typeof cell === "object" ? cell.html : cell) === "";
  const isFilled = columns.map((_, index) => rows.some((row) => !isEmpty(row[index])));
  const kept = <Each>(all: readonly Each[]): Each[] => all.filter((_, index) => isFilled[index] === true);
  return { columns: kept(columns), rows: rows.map(kept) };
}
