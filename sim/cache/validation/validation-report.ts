import type { Comparison } from "./comparison.ts";
import { alignedLines, type Cell } from "../../campaign/report/text/columns.ts";
import type { Page } from "../../campaign/report/text/page.ts";
import { groupBy } from "../../engine/kernel/collections.ts";

/** Formats every published number beside the simulated one, table by table, with explanations. */
export function renderValidation(findings: readonly Comparison[], { style }: Page): string[] {
  return [...groupBy(findings, ({ table }) => table)].flatMap(([table, rows]) => {
    const remarks = [...new Set(rows.flatMap(({ remark }) => remark ?? []))];
    const mark = ({ remark }: Comparison): string =>
      remark === undefined ? "" : ` [${remarks.indexOf(remark) + 1}]`;
    const header: Cell[] = ["", "published", "ours", "interval", "verdict"].map((text) => ({
      text,
      set: style.faint,
    }));
    const lines = rows.map((row): Cell[] => [
      { text: row.what },
      { text: figure(row.published) },
      { text: figure(row.ours) },
      { text: intervalText(row.interval) },
      {
        text: `${row.verdict}${mark(row)}`,
        set: row.verdict === "differs" ? style.bad : row.verdict === "agrees" ? style.good : style.faint,
      },
    ]);
    const by = [...new Set(rows.map((row) => row.by))].join(", ");
    return [
      style.strong(`${table}, by the ${by}`),
      ...alignedLines([header, ...lines], ["left", "right", "right", "right", "left"]),
      ...remarks.map((remark, index) => style.faint(`[${index + 1}] ${remark}`)),
      "",
    ];
  });
}

export function validationSummary(findings: readonly Comparison[]): string {
  const countOf = (verdict: Comparison["verdict"]): number =>
    findings.filter((finding) => finding.verdict === verdict).length;
  return (
    `${countOf("agrees")} published numbers agree, ${countOf("differs")} differ; ` +
    `${countOf("shown")} are shown beside ours without a verdict`
  );
}

/** Formats an interval, omitting the upper bound if it is infinite. */
function intervalText({ low, high }: Comparison["interval"]): string {
  return high === Infinity ? `from ${figure(low)}` : `${figure(low)} .. ${figure(high)}`;
}

/** Formats a number with three or four significant digits. */
function figure(value: number): string {
  if (!Number.isFinite(value)) return "none";
  if (value === 0 || Math.abs(value) < 1e-12) return "0";
  return Math.abs(value) < 0.001 ? value.toExponential(2) : String(Number(value.toPrecision(4)));
}
