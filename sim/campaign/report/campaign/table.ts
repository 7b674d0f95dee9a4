import { groupFindings, seedsByName } from "../../search/finding-groups.ts";
import { type Finding, rowVerdict, untestedReasons } from "../../search/findings.ts";
import type { CampaignRow, RowTiming } from "../../search/ledger.ts";
import { type Cell, type Column, tableLine, tableWidth } from "../text/columns.ts";
import type { Page } from "../text/page.ts";
import { count, counted, rate, span } from "../text/units.ts";
import { subjectName, subjectTitle } from "../../../engine/contract/subject.ts";
import { cut, visible } from "../text/visible.ts";
import { indented, wrap, wrapList } from "../text/wrap.ts";

/** The table of a campaign. */
export interface CampaignTable {
  header(): string[];
  row(row: CampaignRow, timing: RowTiming, findings: readonly Finding[]): string[];
}

/** What decides the widths. */
export interface TableShape {
  readonly scenarios: readonly string[];
  readonly subjects: readonly string[];
  readonly seedCount: number;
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
/** Less room than this makes a column of violations harder to read than lines of their own. */
const VIOLATIONS: TitledColumn = { title: "violations (seeds)", width: 36, align: "left" };
const INDENT = "    ";

/**
 * Three shapes, by the room there is: everything on one line; violations on lines of their own; figures on lines
 * of their own as well.
 *
 * @param isShort leaves out what is expected and comes with something else that is
 */
export function createCampaignTable(shape: TableShape, page: Page, isShort = false): CampaignTable {
  const table = tableOf(shape, isShort ? inShort : seedsByName, page);
  return {
    header: () => table.header(),
    row: (row, timing, findings) => [
      ...table.row(row, timing, findings),
      ...unseenLines(row, findings, page),
    ],
  };
}

function tableOf(shape: TableShape, describe: DescribeFindings, page: Page): CampaignTable {
  const names = nameColumns(shape);
  const oneLine = [...names, ...FIGURES, VERDICT, VIOLATIONS];
  const twoLines = [...names, ...FIGURES, VERDICT];
  if (tableWidth(oneLine) <= page.width) return wideTable(names, describe, page);
  if (tableWidth(twoLines) <= page.width) return mediumTable(names, describe, page);
  return narrowTable(names, describe, page);
}

/** What of a row's findings is shown. */
type DescribeFindings = typeof seedsByName;

function inShort(findings: readonly Finding[]): ReturnType<DescribeFindings> {
  const expected = groupFindings(findings.filter(({ isExpected }) => isExpected));
  return [
    ...seedsByName(findings.filter(({ isExpected }) => !isExpected)),
    ...expected.map(({ finding, seedCount }) => ({ ...finding, seedCount })),
  ];
}

function nameColumns({ scenarios, subjects, seedCount }: TableShape): readonly TitledColumn[] {
  const widest = (title: string, texts: readonly string[]): number =>
    Math.min(NAME_WIDTH_MAX, Math.max(title.length, ...texts.map((text) => visible(text).length)));
  const title = subjectTitle(subjects);
  return [
    { title: "scenario", width: widest("scenario", scenarios), align: "left" },
    { title, width: widest(title, subjects.map(subjectName)), align: "left" },
    { title: "seeds", width: Math.max("seeds".length, count(seedCount).length), align: "right" },
  ];
}

function wideTable(names: readonly TitledColumn[], describe: DescribeFindings, page: Page): CampaignTable {
  const before = [...names, ...FIGURES, VERDICT];
  const columns = [...before, VIOLATIONS];
  const margin = tableWidth(before) + 2;
  return {
    header: () => [headerLine(columns, page)],
    row(row, timing, findings) {
      const [first = "", ...others] = findingLines(describe(findings), page.width - margin, page);
      const cells = [...nameCells(row, page), ...figureCells(row, timing), verdictCell(row, findings, page)];
      return [
        tableLine([...cells, { text: first }], columns).trimEnd(),
        ...indented(others, " ".repeat(margin)),
      ];
    },
  };
}

function mediumTable(names: readonly TitledColumn[], describe: DescribeFindings, page: Page): CampaignTable {
  const columns = [...names, ...FIGURES, VERDICT];
  return {
    header: () => [headerLine(columns, page)],
    row(row, timing, findings) {
      const cells = [...nameCells(row, page), ...figureCells(row, timing), verdictCell(row, findings, page)];
      return [tableLine(cells, columns), ...linesBelow(describe(findings), page)];
    },
  };
}

function narrowTable(names: readonly TitledColumn[], describe: DescribeFindings, page: Page): CampaignTable {
  const columns = [...names, VERDICT];
  return {
    header: () => [headerLine(columns, page)],
    row(row, timing, findings) {
      const cells = [...nameCells(row, page), verdictCell(row, findings, page)];
      const figures = figureCells(row, timing).map(({ text }, index) => `${text} ${FIGURES[index]?.title}`);
      return [
        tableLine(cells, columns),
        ...indented(wrapList(figures, page.width - INDENT.length).map(page.style.faint), INDENT),
        ...linesBelow(describe(findings), page),
      ];
    },
  };
}

function headerLine(columns: readonly TitledColumn[], { style }: Page): string {
  return style.strong(
    tableLine(
      columns.map(({ title }) => ({ text: title })),
      columns,
    ),
  );
}

function nameCells({ scenario, policy, tally }: CampaignRow, { style }: Page): Cell[] {
  return [
    { text: cut(visible(scenario), NAME_WIDTH_MAX), set: style.strong },
    { text: cut(visible(subjectName(policy)), NAME_WIDTH_MAX) },
    { text: count(tally.seedCount) },
  ];
}

function figureCells({ tally }: CampaignRow, { busyMs }: RowTiming): Cell[] {
  return [
    { text: span(tally.virtualUs / 1000) },
    { text: count(tally.operations.total) },
    { text: rate(tally.eventCount / (busyMs / 1000)) },
  ];
}

function verdictCell(row: CampaignRow, findings: readonly Finding[], { style }: Page): Cell {
  const verdict = rowVerdict(row, findings);
  if (verdict === "failed") return { text: "FAILED", set: style.bad };
  return { text: verdict, set: verdict === "clean" ? style.good : style.notable };
}

function linesBelow(findings: ReturnType<DescribeFindings>, page: Page): string[] {
  return indented(findingLines(findings, page.width - INDENT.length, page), INDENT);
}

/** What the checks did not get to see. */
function unseenLines({ tally }: CampaignRow, findings: readonly Finding[], { width, style }: Page): string[] {
  const { operations, seedCount, behaviour } = tally;
  const { total, unasked = 0, quietRuns = 0 } = operations;
  const texts: string[] = [];
  const [untested] = untestedReasons(tally);
  const isReported = findings.some(({ kind }) => kind === "untested");
  if (untested !== undefined && !isReported) texts.push(visible(untested.example));
  // Reports of early versions do not record what happened.
  const isRecorded = behaviour.transitions.length > 0;
  if (isRecorded && !behaviour.features.some(([feature]) => feature.startsWith("fault/"))) {
    texts.push("The scenario injected no fault");
  }
  if (unasked > 0) {
    texts.push(
      `${count(unasked)} of ${count(total + unasked)} planned operations were never issued, because the runs ended ` +
        "first. The checks saw less: make the phases longer",
    );
  }
  if (quietRuns > 0) {
    const where = quietRuns === seedCount ? "" : `In ${count(quietRuns)} of ${counted(seedCount, "run")} `;
    const nobody = where === "" ? "Nobody" : "nobody";
    texts.push(
      `${where}${nobody} asked for anything before the final reads. The checks saw what machines do among themselves`,
    );
  }
  return texts.flatMap((text) => indented(wrap(text, width - INDENT.length), INDENT).map(style.notable));
}

/** "linearizable 180, replicas-converge 3!" */
function findingLines(findings: ReturnType<DescribeFindings>, width: number, { style }: Page): string[] {
  const items = findings.map(
    ({ name, seedCount, isExpected }) => `${visible(name)} ${count(seedCount)}${isExpected ? "" : "!"}`,
  );
  return wrapList(items, width).map((line) => line.replaceAll(/\S+ [\d,]+!/g, style.bad));
}

export function campaignLegend(isPartial: boolean, { width, style }: Page): string[] {
  const entries = [
    ["violations", "invariant, and in how many seeds it was broken; ! marks what must never happen"],
    ["virtual", "time that was simulated; events/s: simulated events per second of one worker"],
    ["clean", "nothing was broken"],
    ["expected", "only invariants that are not promised for that run were broken: not a failure"],
    ["FAILED", "a promise was broken, a run could not end, or it was not deterministic"],
    ["untested", "the runs say nothing about the policy; the line below the row says why"],
    ...(isPartial ? [["partial", "stopped before the last seed, with nothing unexpected until then"]] : []),
  ] as const;
  const nameWidth = Math.max(...entries.map(([name = ""]) => name.length)) + 2;
  return entries.flatMap(([name = "", meaning = ""]) => {
    const [first = "", ...others] = wrap(meaning, width - nameWidth);
    return [name.padEnd(nameWidth) + first, ...indented(others, " ".repeat(nameWidth))].map(style.faint);
  });
}
