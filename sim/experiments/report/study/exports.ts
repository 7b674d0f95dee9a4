import { conductsOf } from "../../study/conduct.ts";
import type { StudyReport } from "../../study/explore.ts";
import type { StudyRow } from "../../study/study-row.ts";
import { differenceWithInterval, withInterval } from "./figures.ts";
import { measuresUnder, withoutEmptyColumns } from "./filled-columns.ts";
import { OUTSIDE, promiseTexts } from "./promises.ts";
import { safeLoadTables } from "./safe-loads.ts";
import { yearlyTables } from "./yearly-tables.ts";
import { linkedTimePlotsOf, type Plot, plotsOf } from "./plots.ts";
import { seriesOf, tablesOf } from "./series.ts";
import { withFailures } from "../../study/statistics.ts";
import { answerOf } from "./answer.ts";
import { basisOf, summaryOf } from "./summary.ts";
import { legend } from "./table.ts";
import { brokenRunOf, brokenTexts, replayOf } from "./violations.ts";

/**
 * A study as Markdown: tables that a pull request or a wiki shows as they are.
 *
 * @param studyFile the study's file, as commands name it
 */
export function studyMarkdown(report: StudyReport, studyFile: string): string {
  const cell = (text: string): string => text.replaceAll("|", "\\|").replaceAll("\n", " ");
  const line = (cells: readonly string[]): string => `| ${cells.map(cell).join(" | ")} |`;
  const table = (titles: readonly string[], cells: readonly string[][]): string[] => {
    const { columns, rows } = withoutEmptyColumns(titles, cells);
    const aligns = columns.map((name) => (report.measures.includes(name) ? "---:" : "---"));
    return [columns, aligns, ...rows].map(line);
  };
  const image = ({ yLabel, file }: Plot): string[] => [`![${yLabel}](${report.name}-plots/${file})`, ""];
  const tables = report.conditions.flatMap((condition) => [
    `## ${condition === "all" ? "Results" : condition}`,
    "",
    ...table(
      ["policy", ...measuresUnder(report, condition).map(({ name }) => name), "broken promises"],
      report.rows.filter((row) => row.condition === condition).map((row) => markdownCells(report, row)),
    ),
    "",
    ...linkedTimePlotsOf(report, condition).flatMap(image),
  ]);
  const plotted = seriesOf(report).flatMap((series) => [
    `## ${series.name}`,
    "",
    ...plotsOf(series).flatMap(image),
    ...tablesOf(series).flatMap(({ title, head, rows }) => [
      `${title}:`,
      "",
      ...[head, head.map((_, index) => (index === 0 ? "---" : "---:")), ...rows].map(line),
      "",
    ]),
  ]);
  const conducts = conductsOf(report);
  const { title, lines, remarks } = promiseTexts(conducts);
  const promiseTable = table(
    ["policy", "promises", "verdict", OUTSIDE],
    lines.map(({ policy, promises, verdict, isBroken, others }) => [
      policy,
      promises,
      isBroken ? `**${verdict}**` : verdict,
      others,
    ]),
  );
  const broken = report.rows.flatMap((row) => {
    const run = brokenRunOf(row);
    if (run === null) return [];
    const breaks = brokenTexts(row).map(({ text, isPromised }) => (isPromised ? `**${text}**` : text));
    return [[row.policy, row.condition, breaks.join("; "), `\`${replayOf(studyFile, run)}\``]];
  });
  const { headline, reasons, others } = answerOf(report, conducts);
  const list = (heading: readonly string[], items: readonly string[]): string[] =>
    items.length === 0 ? [] : [...heading, ...items.map((item) => `- ${item}`), ""];
  return [
    `# ${report.name}`,
    "",
    `**${headline}**`,
    "",
    ...list([], [...reasons, ...others]),
    report.story,
    "",
    ...list([], basisOf(report)),
    ...[...yearlyTables(report), ...safeLoadTables(report)].flatMap((each) => [
      `## ${each.title}`,
      "",
      ...table(
        each.head,
        each.rows.map((row) => [...row]),
      ),
      "",
      each.notes.join(" "),
      "",
    ]),
    `## ${title}`,
    "",
    ...promiseTable,
    "",
    remarks.join(" "),
    "",
    ...list(["## Conclusions", ""], summaryOf(report, conducts)),
    ...plotted,
    ...tables,
    "## What breaks",
    "",
    ...(broken.length === 0
      ? ["No run broke anything."]
      : table(["policy", "under", "breaks", "see it"], broken)),
    "",
    legend(report),
    "",
  ].join("\n");
}

function markdownCells(report: StudyReport, row: StudyRow): string[] {
  const figures = measuresUnder(report, row.condition).map(({ name, index }) => {
    const [estimate, paired] = [row.estimates[index], row.differences[index]];
    if (estimate === undefined || paired === undefined) return "";
    const isBase = row.policy === report.baseline;
    const behind = isBase || paired.value === null ? "" : ` (${differenceWithInterval(name, paired)})`;
    return withInterval(name, estimate) + behind;
  });
  const broken = [
    ...(row.failed.count > 0 ? [`${row.failed.count} not finished`] : []),
    ...row.broken
      .filter(({ isPromised }) => isPromised)
      .map(({ invariant, firstSeed }) => `${invariant} (seed ${firstSeed})`),
  ];
  return [row.policy, ...figures, broken.join(", ")];
}

/** Renders a study as CSV, with one line for each measure, policy and condition. */
export function studyCsv(report: StudyReport): string {
  const field = (value: string | number | null): string => {
    const text = value === null || Number.isNaN(value) ? "" : String(value);
    return /[",\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
  };
  // Add the model columns only for calibrated studies, so that other studies keep the columns that existing programs expect.
  const hasModels = report.rows.some(({ estimates }) =>
    estimates.some(({ model }) => model?.cpu === "calibrated"),
  );
  const header =
    "condition,cluster,network,faults,workload,policy,settings,measure,value,low,high,difference,difference_low,difference_high,seeds,unfinished" +
    (report.sweeps === undefined ? "" : ",sweep,point") +
    (hasModels ? ",cpu_costs,ratio_error,value_error,within_error" : "");
  const lines = report.rows.flatMap((row) =>
    report.measures.map((measure, index) => {
      const estimate = row.estimates.map(withFailures)[index];
      const paired = row.differences[index];
      const { cluster, network, faults, workload, sweep, point = "" } = row.parts;
      const swept = sweep === undefined ? [] : [sweep, point];
      const { cpu = null, error = null, valueError = null } = estimate?.model ?? {};
      const model = hasModels ? [cpu, error, valueError, String(paired?.isWithinError === true)] : [];
      const { policy, setting } = row.ranAs;
      const where = [row.condition, cluster, network, faults, workload, policy, setting, measure];
      const figures = [
        estimate?.endlessCount === undefined ? estimate?.value : Infinity,
        estimate?.low,
        estimate?.high,
        paired?.value,
        paired?.low,
        paired?.high,
      ];
      return [
        ...where,
        ...figures.map((figure) => figure ?? null),
        report.seeds,
        row.failed.count,
        ...swept,
        ...model,
      ]
        .map(field)
        .join(",");
    }),
  );
  return `${[header, ...lines].join("\n")}\n`;
}

export function studyJson(report: StudyReport): string {
  return `${JSON.stringify({ format: "cache-sim/study-report", version: 1, ...report })}\n`;
}
