import { shortened } from "../../../engine/text/shortened.ts";
import { seedsByName } from "../../search/finding-groups.ts";
import { type Finding, untestedReasons } from "../../search/findings.ts";
import type { CampaignRow } from "../../search/ledger.ts";
import { type Cell, type Column, tableLine, tableWidth, widthOf } from "../text/columns.ts";
import type { Page } from "../text/page.ts";
import { count, counted, rate } from "../text/units.ts";
import { subjectName, subjectTitle } from "../../../engine/contract/subject.ts";
import { visible } from "../text/visible.ts";
import { hanging, indented, wrap, wrapList } from "../text/wrap.ts";
import { RESULT_COLUMNS, type ResultRow } from "./result-columns.ts";
import { type TableColumn, terminalCell } from "./table-formats.ts";
import { rowGapTexts } from "./workload-gaps.ts";

export interface TimedRow extends ResultRow {
  readonly busyMs: number;
}

interface TitledColumn extends Column {
  readonly title: string;
}

const NAME_WIDTH_MAX = 28;
const FIGURES: readonly TitledColumn[] = [
  { title: "virtual", width: 9, align: "right" },
  { title: "operations", width: 11, align: "right" },
  { title: "events/s", width: 9, align: "right" },
];
const VERDICT: TitledColumn = { title: "verdict", width: 8, align: "left" };
/** If the violations column would be narrower than this, violations go on separate lines instead. */
const VIOLATIONS: TitledColumn = { title: "violations", width: 36, align: "left" };
const INDENT = "    ";

/**
 * Picks one of three layouts to fit the terminal: everything on one line, violations on separate lines, or
 * both violations and figures on separate lines.
 *
 * @param isOfServices omits the figures. They say little about tests of services, whose runs have no workload
 * operations and spend little of their time on simulator events
 */
export function campaignTable(
  rows: readonly TimedRow[],
  seedCount: number,
  page: Page,
  isOfServices = false,
): string[] {
  if (rows.length === 0) return [];
  const names = nameColumns(rows, seedCount);
  const shownFigures = isOfServices ? [] : FIGURES;
  const shapes = [
    [...shownFigures, VERDICT, VIOLATIONS],
    [...shownFigures, VERDICT],
  ].map((others) => [...names, ...others]);
  const columns = shapes.find((each) => tableWidth(each) <= page.width) ?? [...names, VERDICT];
  const hasFigures = shapes.includes(columns);
  const isOneLine = columns.includes(VIOLATIONS);
  const margin = isOneLine ? " ".repeat(tableWidth(columns.slice(0, -1)) + 2) : INDENT;
  const usableWidth = page.width - margin.length;
  const titles = columns.map(({ title }) => ({ text: title }));
  const lines = rows.flatMap((row) => {
    const { virtualTime, operations, verdict } = RESULT_COLUMNS;
    const cellOf = (column: TableColumn<ResultRow>): Cell => terminalCell(column, row, page);
    const speed = { text: rate(row.tally.eventCount / (row.busyMs / 1000)) };
    const figures = [cellOf(virtualTime), cellOf(operations), speed].slice(0, shownFigures.length);
    const cells = [...nameCells(row, page), ...(hasFigures ? figures : []), cellOf(verdict)];
    const named = hasFigures ? [] : figures.map(({ text }, index) => `${text} ${shownFigures[index]?.title}`);
    const below = [
      ...wrapList(named, usableWidth).map(page.style.faint),
      ...findingLines(row.findings, usableWidth, page),
    ];
    const line = isOneLine
      ? tableLine([...cells, { text: below.shift() ?? "" }], columns).trimEnd()
      : tableLine(cells, columns);
    return [line, ...indented(below, margin), ...unseenLines(row, page)];
  });
  return [page.style.strong(tableLine(titles, columns)), ...lines];
}

function nameColumns(rows: readonly CampaignRow[], seedCount: number): readonly TitledColumn[] {
  const [scenarios, subjects] = [rows.map(({ scenario }) => scenario), rows.map(({ policy }) => policy)];
  const widest = (title: string, texts: readonly string[]): number =>
    Math.min(NAME_WIDTH_MAX, Math.max(title.length, ...texts.map((text) => widthOf(visible(text)))));
  const title = subjectTitle(subjects);
  return [
    { title: "scenario", width: widest("scenario", scenarios), align: "left" },
    { title, width: widest(title, subjects.map(subjectName)), align: "left" },
    { title: "seeds", width: Math.max("seeds".length, count(seedCount).length), align: "right" },
  ];
}

function nameCells({ scenario, policy, tally }: CampaignRow, { style }: Page): Cell[] {
  return [
    { text: shortened(visible(scenario), NAME_WIDTH_MAX), set: style.strong },
    { text: shortened(visible(subjectName(policy)), NAME_WIDTH_MAX) },
    { text: count(tally.seedCount) },
  ];
}

/** Notes below a row about what its runs did not exercise or check. */
function unseenLines({ tally, findings }: ResultRow, { width, style }: Page): string[] {
  const [untested] = untestedReasons(tally);
  const isReported = findings.some(({ kind }) => kind === "untested");
  const texts = [
    ...(untested === undefined || isReported ? [] : [visible(untested.example)]),
    ...rowGapTexts(tally),
  ];
  return texts.flatMap((text) => indented(wrap(text, width - INDENT.length), INDENT).map(style.notable));
}

/** Formats a row's findings, as in "regular failed in 3 seeds, linearizable in 180 seeds". */
function findingLines(findings: readonly Finding[], width: number, { style }: Page): string[] {
  const all = seedsByName(findings);
  const items = all.map(({ kind, name, seedCount, isExpected }) => {
    const what = kind === "untested" ? "not tested" : `${visible(name)}${isExpected ? "" : " failed"}`;
    return `${what} in ${counted(seedCount, "seed")}`;
  });
  return wrapList(items, width)
    .flatMap((line) => wrap(line, width))
    .map((line) => line.replaceAll(/\bfailed\b/g, style.bad));
}

export function campaignLegend(isPartial: boolean, { width, style }: Page, hasFigures = true): string[] {
  const entries = [
    ["violations", 'checks that were violated; one that must always hold is marked "failed"'],
    ...(hasFigures
      ? [["virtual", "time that was simulated; events/s: simulated events per second of one worker"]]
      : []),
    ["clean", "nothing was broken"],
    ["expected", "not a failure: the violated invariants are not guaranteed for that run"],
    ["FAILED", "a guarantee was violated, or a run did not finish or was not deterministic"],
    ["untested", "the runs say nothing about the policy; the line below the row says why"],
    ...(isPartial ? [["partial", "stopped before the last seed, with nothing unexpected until then"]] : []),
  ] as const;
  const nameWidth = Math.max(...entries.map(([name = ""]) => name.length)) + 2;
  return entries.flatMap(([name = "", meaning = ""]) =>
    hanging(name.padEnd(nameWidth), wrap(meaning, width - nameWidth)).map(style.faint),
  );
}
