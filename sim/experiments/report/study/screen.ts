/**
 * The output of a study in the terminal. By default it fits one screen: the figures and the assumptions, and
 * then the recommendation and the next command.
 */
import { ownCommand } from "../../../campaign/report/text/command-line.ts";
import type { Page } from "../../../campaign/report/text/page.ts";
import { cuttable, fitted, SCREEN, type Section, section } from "../../../campaign/report/text/screen.ts";
import { visible } from "../../../campaign/report/text/visible.ts";
import { hanging, paragraph, wrap } from "../../../campaign/report/text/wrap.ts";
import { without } from "../../../engine/kernel/collections.ts";
import { alternatives } from "../../../engine/text/suggest.ts";
import { isUndecided, type JudgedBound, recommendedIn, standingBounds } from "../../study/cheapest.ts";
import type { StudyReport } from "../../study/explore.ts";
import { SEEDS_ENOUGH, SEEDS_MAX } from "../../study/statistics.ts";
import { failingRunOf } from "../../study/study-row.ts";
import type { Study } from "../../study/study.ts";
import { failureText } from "./answer.ts";
import { type CandidateTable, candidateTable } from "./candidate-table.ts";
import type { NotedTable } from "./noted-table.ts";
import { type Review, reviewOf } from "./review.ts";
import { detailLines, tableLines } from "./table.ts";
import { replayOf } from "./violations.ts";

/** How the study was run. `file` is the study's file, as commands name it. */
interface Invocation {
  readonly file: string;
  readonly isFull?: boolean;
  readonly isQuick?: boolean;
  readonly hasReports?: boolean;
}

/** Renders the figures of a study's first seed, which come before any verdict. */
export function firstTableLines(
  report: StudyReport,
  { bounds, cost }: Pick<Study, "bounds" | "cost">,
  given: Page,
): string[] {
  const page = narrowed(given);
  const table = candidateTable(report, [...bounds.map(({ measure }) => measure), ...(cost ? [cost] : [])]);
  const title = `${report.name}: first figures, from one seed. The study goes on, and Ctrl-C ends it with a report.`;
  return [
    ...fitted(tableSections({ ...withFittingCounts(table, page), title }, page), SCREEN.lineCount, page),
    "",
  ];
}

/**
 * Renders everything before the verdict. It leaves room for the verdict, and for an empty line and the path
 * of the reports.
 */
export function renderStudy(report: StudyReport, invocation: Invocation, given: Page): string[] {
  const { isFull = false, file } = invocation;
  const page = isFull ? given : narrowed(given);
  const { headline, reasons, table, others, listings, assumptions, defaults, limits } = reviewOf(report);
  const wrapped = (text: string): string[] => wrap(visible(text), page.width);
  const bullet = (text: string): string[] => hanging("- ", wrap(visible(text), page.width - 2));
  const listing = ({ title, text }: Review["listings"][number]): string[] => [
    "",
    ...wrapped(title),
    ...text.split("\n").map((line) => `  ${visible(line)}`),
  ];
  const { strong } = page.style;
  const sections = [
    ...tableSections(isFull ? table : withFittingColumns(withFittingCounts(table, page), page), page),
    section(
      ["", strong(`Assumptions of the study ${visible(report.name)}`)],
      assumptions.map(bullet),
      9,
      "assumptions",
    ),
    // Users know what they have stated, so the defaults are never cut.
    section(defaults.flatMap(bullet)),
    section([], limits.map(bullet), 3, "limits"),
    section(isFull ? [...detailLines(report, file, page), ...listings.flatMap(listing)] : []),
    section(
      ["", ...wrapped(headline).map(strong)],
      reasons.map((text) => paragraph(text, page)),
      8,
      "remarks",
    ),
    section(
      [],
      others.map((text) => paragraph(text, page)),
      4,
      "remarks on the policies",
    ),
  ];
  const lineCountMax = isFull
    ? Infinity
    : SCREEN.lineCount - 2 - verdictLines(report, invocation, page).length;
  return fitted(sections, lineCountMax, page);
}

function narrowed(page: Page): Page {
  return { ...page, width: Math.min(page.width, SCREEN.width) };
}

function upTo(table: NotedTable, count: number): NotedTable {
  return { ...table, head: table.head.slice(0, count), rows: table.rows.map((row) => row.slice(0, count)) };
}

/**
 * If the counts of operations would push a deciding column into a further table, which the screen may have to
 * cut, then a note gives those of the first row instead.
 */
function withFittingCounts(table: CandidateTable, page: Page): CandidateTable {
  const { head, rows, notes, optionalCount } = table;
  const plain = { ...table, rows: rows.map((row) => row.map((cell) => without(cell, "details"))) };
  const lineCountOf = (each: NotedTable): number =>
    tableLines(upTo(each, head.length - optionalCount), page).length;
  if (lineCountOf(table) === lineCountOf(plain)) return table;
  const counts = (rows[0] ?? [])
    .slice(0, head.length - optionalCount)
    .flatMap(({ details = [] }, column) => details.map((text) => `${head[column]?.split(" ")[0]} ${text}`));
  return counts.length === 0
    ? plain
    : { ...plain, notes: [`In the first row: ${counts.join(", ")}.`, ...notes] };
}

/** Leaves out the optional columns that would make a table take more lines. */
function withFittingColumns(table: CandidateTable, page: Page): NotedTable {
  const { head, notes, optionalCount } = table;
  const lineCount = tableLines(upTo(table, head.length - optionalCount), page).length;
  let count = head.length;
  while (tableLines(upTo(table, count), page).length > lineCount) count--;
  const left = head.slice(count);
  return left.length === 0
    ? table
    : {
        ...upTo(table, count),
        notes: [...notes, `--full adds ${left.map((title) => title.replace(/,.*/, "")).join(", ")}.`],
      };
}

function tableSections(table: NotedTable, page: Page): Section[] {
  const { width, style } = page;
  const rows = tableLines(table, page).map((line) => [line]);
  const notes = table.notes.length === 0 ? [] : wrap(visible(table.notes.join(" ")), width).map(style.faint);
  return [
    section(wrap(visible(table.title), width).map(style.strong), rows, 16, "lines of the table"),
    cuttable(notes, 2, 3),
  ];
}

export function verdictLines(report: StudyReport, invocation: Invocation, { style, width }: Page): string[] {
  const [verdict, command] = nextStep(report, invocation);
  return [
    ...wrap(visible(`Verdict: ${verdict}`), Math.min(width, SCREEN.width)).map(style.strong),
    `  ${style.command(visible(command))}`,
  ];
}

/** Whether no number of seeds can meet a bound. */
function isBeyondSeeds({ verdict, remedy, isWithinError, estimate }: JudgedBound): boolean {
  if (remedy !== undefined || isWithinError === true) return true;
  if (verdict === "no-evidence") return estimate.isUnexercised === true;
  return verdict !== "met" && estimate.shortRun !== undefined;
}

function nextStep(
  report: StudyReport,
  { file, isQuick, hasReports }: Invocation,
): [verdict: string, command: string] {
  const explore = (...flags: string[]): string => ownCommand("explore", file, ...flags);
  const { search, rows } = report;
  const seeds = Math.max(report.seeds, ...rows.map((row) => row.seeds ?? 0));
  const winner = recommendedIn(search).length === 0 ? null : alternatives(recommendedIn(search));
  const open = winner === null ? (search?.candidates ?? []) : [];
  const none =
    (report.range && report.isInterrupted) ||
    open.some(({ eliminatedBy }) => eliminatedBy?.isCertain === false)
      ? "undecided"
      : "no recommendation";
  const choice =
    winner === null ? none : `choose ${winner}${search?.isConfirmed === true ? "" : ", provisionally"}`;
  const isBusy = rows.some(
    ({ capacity, policy }) =>
      (capacity.isNearSaturation || capacity.cardUtilisation !== undefined) &&
      recommendedIn(search).includes(policy),
  );
  const warned = isBusy ? `${choice}, but its nodes come near overload` : choice;
  const failure = failureText(report);
  const verdict = failure === null ? warned : `${warned}. The study fails, because ${failure}`;
  const run =
    failingRunOf(rows) ?? search?.candidates.flatMap((each) => each.confirmation?.failingRun ?? [])[0];
  if (run) return [`${verdict}. Replay a failing run:`, replayOf(file, run)];
  if (report.isInterrupted) return [`${verdict}. It was interrupted, so run the whole study:`, explore()];
  const doubtful = open.filter(({ eliminatedBy }) => eliminatedBy?.isCertain !== true);
  const closest = doubtful.length > 0 ? doubtful : open;
  if (closest.length > 0 && closest.every((each) => standingBounds(each).some(isBeyondSeeds)))
    return [`${verdict}. More seeds cannot help: change the design or the study, and run:`, explore()];
  if (open.length > 0 && open.every(({ eliminatedBy }) => eliminatedBy?.isCertain === true))
    return [`${verdict}. Every candidate is ruled out: change the design or the bounds, and run:`, explore()];
  if (isQuick === true) return [`${verdict}. Run the whole study:`, explore()];
  // A percentile with too few samples has no estimate of the seeds that it needs, so try four times as many.
  const needed = open
    .filter(isUndecided)
    .map(({ bounds }) =>
      Math.max(...bounds.map((each) => each.seedsNeeded ?? (each.verdict === "met" ? 0 : 4 * seeds))),
    );
  const wanted = Math.min(SEEDS_MAX, Math.max(SEEDS_ENOUGH, needed.length === 0 ? 0 : Math.min(...needed)));
  if (wanted > seeds && search?.isConfirmed !== true)
    return [`${verdict}. Run more seeds:`, explore("--seeds", String(wanted))];
  return hasReports === true
    ? [`${verdict}. Print every table:`, explore("--full")]
    : [
        `${verdict}. Write the reports, with the configuration, tables and plots:`,
        explore("--out", "reports"),
      ];
}
