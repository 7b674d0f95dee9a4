import { conductsOf } from "../../study/conduct.ts";
import type { StudyReport } from "../../study/explore.ts";
import type { StudyRow } from "../../study/study-row.ts";
import { alignedLines, type Cell, type Column } from "../../../campaign/report/text/columns.ts";
import type { Page } from "../../../campaign/report/text/page.ts";
import { counted } from "../../../campaign/report/text/units.ts";
import { visible } from "../../../campaign/report/text/visible.ts";
import { wrap } from "../../../campaign/report/text/wrap.ts";
import { difference, extremeOf, measured, modelText, valueText, withInterval } from "./figures.ts";
import { measuresUnder } from "./filled-columns.ts";
import { OUTSIDE, type PromiseTexts, promiseTexts } from "./promises.ts";
import { type Series, seriesOf, tablesOf } from "./series.ts";
import { safeLoadTables } from "./safe-loads.ts";
import { yearlyTables } from "./yearly-tables.ts";
import { answerOf } from "./answer.ts";
import { basisOf, summaryOf } from "./summary.ts";
import { brokenRunOf, replayOf } from "./violations.ts";

/**
 * Renders a study for the terminal: the conclusion, the guarantees, a table for each condition, and then further findings.
 *
 * @param studyFile the study's file, as commands name it
 */
export function renderStudy(report: StudyReport, studyFile: string, page: Page): string[] {
  const { style } = page;
  const broken = report.rows.flatMap((row) => brokenRunOf(row) ?? []).slice(0, 1);
  const conducts = conductsOf(report);
  const { headline, reasons, others } = answerOf(report, conducts);
  const wrapped = (sentence: string): string[] => wrap(visible(sentence), page.width);
  return [
    ...wrapped(headline).map(style.strong),
    ...reasons.flatMap((reason) => wrap(visible(reason), page.width - 2)).map((line) => `  ${line}`),
    ...others.flatMap(wrapped),
    "",
    style.strong(visible(report.name)),
    ...[report.story, ...basisOf(report)].flatMap(wrapped),
    "",
    ...promiseLines(promiseTexts(conducts), page),
    "",
    ...report.conditions.flatMap((condition) => [
      style.strong(visible(condition)),
      ...conditionTable(report, condition, page),
      "",
    ]),
    ...wrap(legend(report), page.width).map(style.faint),
    "",
    ...seriesOf(report).flatMap((series) => seriesLines(series, page)),
    ...[...yearlyTables(report), ...safeLoadTables(report)].flatMap(({ title, head, rows, notes }) => [
      style.strong(visible(title)),
      ...alignedLines([head, ...rows].map((row) => row.map((text) => visible(text)))),
      ...notes.flatMap(wrapped).map(style.faint),
      "",
    ]),
    ...summaryOf(report, conducts).flatMap(wrapped),
    ...broken.flatMap((run) => [
      "",
      ...wrap("Replay a run with a violation (change policy, seed and condition for others):", page.width),
      `  ${style.command(visible(replayOf(studyFile, run)))}`,
    ]),
  ];
}

function seriesLines(series: Series, { style, width }: Page): string[] {
  return tablesOf(series).flatMap(({ title, head, rows }) => {
    const [names = [], ...points] = head.map((text, column): Cell[] => [
      { text: visible(text), set: style.faint },
      ...rows.map((row) => ({ text: visible(row[column] ?? "") })),
    ]);
    const tables = beside(
      widthOf(names),
      points.map((column) => [column]),
      width,
    ).flatMap((columns) => {
      const lines = names.map((name, line) => [
        name,
        ...columns.flat().map((column) => column[line] as Cell),
      ]);
      return [...alignedLines(lines, ["left", ...columns.map(() => "right" as const)]), ""];
    });
    return [style.strong(visible(`${series.name}: ${title}`)), ...tables];
  });
}

function promiseLines({ title, lines, remarks }: PromiseTexts, { style, width }: Page): string[] {
  const names = lines.map(({ policy }) => visible(policy));
  const longest = Math.max(...names.map((name) => name.length));
  const isBeside = longest <= width / 3;
  const indent = " ".repeat(isBeside ? longest + 2 : 2);
  return [
    style.strong(title),
    ...lines.flatMap(({ promises, verdict, isBroken, others }, index) => {
      const name = names[index] ?? "";
      const texts = [
        [promises, verdict].filter((text) => text !== "").join(": "),
        ...(others === "" ? [] : [`${OUTSIDE}: ${others}`]),
      ];
      const text = texts.flatMap((part) => wrap(visible(part), width - indent.length));
      const set = isBroken ? style.bad : (line: string) => line;
      return isBeside
        ? text.map((line, row) => (row === 0 ? name.padEnd(indent.length) : indent) + set(line))
        : [name, ...text.map((line) => indent + set(line))];
    }),
    ...remarks.flatMap((remark) => wrap(visible(remark), width)).map(style.faint),
  ];
}

/**
 * Renders a table with a row for each policy and a column for each measure, which shows the value and its difference from the
 * baseline. Measures that do not fit the width continue in further tables, and violations are listed last.
 */
function conditionTable(report: StudyReport, condition: string, page: Page): string[] {
  const { style } = page;
  const rows = report.rows.filter((row) => row.condition === condition);
  const names: Cell[] = [
    { text: "" },
    ...rows.map(({ policy }): Cell => {
      return { text: visible(policy), set: policy === report.baseline ? style.strong : undefined };
    }),
  ];
  const measures = measuresUnder(report, condition).map(({ name, index }): Cell[][] => [
    [
      { text: name, set: style.faint },
      ...rows.map((row): Cell => ({ text: estimateText(name, row, index) })),
    ],
    [
      { text: "" },
      ...rows.map((row): Cell => {
        const text = row.policy === report.baseline ? "" : differenceText(name, row, index);
        return { text, set: style.faint };
      }),
    ],
  ]);
  const tables = beside(widthOf(names), measures, page.width).map((columns) => {
    const aligns = columns.flatMap(() => ["right", "left"] as Column["align"][]);
    const all = [names, ...columns.flat()];
    const lines = names.map((_, line) => all.map((column) => column[line] as Cell));
    return alignedLines(lines, ["left", ...aligns]);
  });
  const notes = rows.flatMap((row) => {
    const set = row.broken.some(({ isPromised }) => isPromised) ? style.bad : style.faint;
    return [
      ...brokenNotes(row).map((text) => ({ text, set })),
      ...failedNotes(row).map((text) => ({ text, set: style.bad })),
    ];
  });
  return [
    ...tables.flatMap((lines, index) => (index === 0 ? lines : ["", ...lines])),
    ...notes.flatMap(({ text, set }) => wrap(visible(text), page.width - 2).map((line) => `  ${set(line)}`)),
  ];
}

/** Splits the columns of the measures into tables that fit the width, each with at least one measure. */
function beside(nameWidth: number, measures: readonly Cell[][][], width: number): Cell[][][][] {
  const tables: Cell[][][][] = [];
  let left = 0;
  for (const columns of measures) {
    const own = columns.reduce((sum, column) => sum + 2 + widthOf(column), 0);
    if (tables.length === 0 || own > left) {
      tables.push([]);
      left = width - nameWidth;
    }
    tables.at(-1)?.push(columns);
    left -= own;
  }
  return tables;
}

function widthOf(column: readonly Cell[]): number {
  return Math.max(...column.map(({ text }) => text.length));
}

/** Formats an estimate, omitting the interval if all runs gave the same value. */
function estimateText(name: string, row: StudyRow, index: number): string {
  const estimate = row.estimates[index];
  if (estimate === undefined) return "-";
  const { value, low, high, isOpen, endlessCount } = estimate;
  const isExact =
    value !== null && low === value && high === value && isOpen !== true && endlessCount === undefined;
  if (!isExact) return withInterval(name, estimate);
  return [measured(name, value), modelText(name, estimate) ?? []].flat().join(", ");
}

function differenceText(name: string, row: StudyRow, index: number): string {
  const estimate = row.differences[index];
  return estimate === undefined || estimate.value === null ? "" : difference(name, estimate);
}

/**
 * Lists a policy's violations: first of its guarantees, then of guarantees that did not apply in those runs, and then of
 * invariants that it does not guarantee.
 */
function brokenNotes({ policy, broken, promises }: StudyRow): string[] {
  const promised = broken
    .filter(({ isPromised }) => isPromised)
    .map(
      ({ invariant, seedCount, firstSeed }) =>
        `${invariant} in ${counted(seedCount, "run")} (seed ${firstSeed})`,
    );
  const others = broken.filter(({ isPromised }) => !isPromised);
  const waived = others.filter(({ invariant }) => promises.some((each) => each.invariant === invariant));
  const note = (own: StudyRow["broken"], remark: string): string[] => {
    const names = own.map(({ invariant, firstSeed }) => `${invariant} (seed ${firstSeed})`);
    return own.length === 0 ? [] : [`${policy} violates ${names.join(", ")}${remark}`];
  };
  return [
    ...(promised.length === 0 ? [] : [`${policy} breaks ${promised.join(", ")}`]),
    ...note(waived, " in runs where the guarantee was waived"),
    ...note(
      others.filter((each) => !waived.includes(each)),
      ", which it does not guarantee under this condition",
    ),
  ];
}

function failedNotes({ policy, failed: { count, first } }: StudyRow): string[] {
  if (first === null) return [];
  return [`${policy} could not finish ${counted(count, "run")}, first with seed ${first.seed}: ${first.why}`];
}

export function legend(report: StudyReport): string {
  const { baseline, seeds, rows } = report;
  const hasTies = rows.some(({ differences }) =>
    differences.some(({ isWithinError }) => isWithinError === true),
  );
  const hasFailures = rows.some(({ estimates }) =>
    estimates.some(({ failedFrom }) => failedFrom !== undefined),
  );
  const withinError = hasTies ? " or it is within the error of the CPU costs" : "";
  return [
    `Every policy ran seeds 1 to ${seeds}. Brackets show 95% confidence intervals (bootstrap over seeds). After ` +
      `each value comes its paired difference from ${baseline}, or "=" if the interval of that difference includes zero${withinError}. "-" means that nothing was measured.`,
    ...extremesTexts(report),
    ...(hasFailures
      ? ['"failed": the percentile falls among the failed operations, which rank above every latency.']
      : []),
    "Violated invariants are listed with the first seed that shows them.",
  ].join(" ");
}

/** Explains the notation for rates of 0% and of 100%, using the first example of each in the report. */
function extremesTexts({ rows, measures, seeds }: StudyReport): string[] {
  const found = new Map<string, string>();
  for (const { estimates } of rows) {
    for (const [index, estimate] of estimates.entries()) {
      const name = measures[index] ?? "";
      const extreme = extremeOf(name, estimate);
      if (extreme === null || found.has(extreme)) continue;
      const text = valueText(name, estimate);
      const bound = text.slice(text.indexOf(", ") + 2);
      found.set(
        extreme,
        `"${text}": ${extreme} in ${counted(seeds, "run")}, so ${bound} with 95% confidence if operations are independent.`,
      );
    }
  }
  return [...found.values()];
}
