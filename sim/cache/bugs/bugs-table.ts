import { alignedLines, type Cell, type Column, tableLine } from "../../campaign/report/text/columns.ts";
import type { Page } from "../../campaign/report/text/page.ts";
import { count, counted, span } from "../../campaign/report/text/units.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import { indented, wrap } from "../../campaign/report/text/wrap.ts";
import type { Bug } from "./bug.ts";
import type { BugReport } from "./hunt-all.ts";
import { scoreStrategies } from "./strategy-scores.ts";
import { type BugTally, isFound, type Spread, tallyHunts } from "./tally-hunts.ts";

/**
 * The bug hunt's result table. It is rendered row by row, so that each row can be printed as soon as it is
 * complete.
 */
export interface BugsTable {
  header(): string[];
  row(report: BugReport): string[];
}

/** @param strategies the search strategies. With more than one, each bug gets a row per strategy. */
export function createBugsTable(
  bugs: readonly Bug[],
  strategies: readonly string[],
  { style }: Page,
): BugsTable {
  const nameOf = ({ name }: Bug, strategy = ""): string =>
    strategies.length > 1 ? `${name}, ${strategy}` : name;
  const names = bugs.flatMap((bug) => ["", ...strategies].map((strategy) => nameOf(bug, strategy)));
  const nameWidth = Math.max(...names.map(({ length }) => length), "defect".length);
  const columns: readonly (Column & Cell)[] = [
    { text: "id", width: 3, align: "right" },
    { text: "bug", width: nameWidth, align: "left" },
    { text: "found", width: 9, align: "left" },
    { text: "seeds", width: 6, align: "right" },
    { text: "p90", width: 6, align: "right" },
    { text: "time", width: 7, align: "right" },
    { text: "p90", width: 7, align: "right" },
    { text: "operations", width: 10, align: "right" },
    { text: "faults", width: 6, align: "right" },
    { text: "broken by", width: 9, align: "left" },
  ];
  return {
    header: () => [style.faint(tableLine(columns, columns))],
    row(report) {
      const { bug } = report;
      const tally = tallyHunts(report);
      const { ranges, found, seeds, ms, operations, faults } = tally;
      const isGood = isFound(tally);
      const cells = [
        { text: String(bug.id) },
        { text: visible(nameOf(bug, report.strategy)) },
        { text: `${found} of ${ranges}`, set: isGood ? style.good : style.bad },
        ...[seeds.median, seeds.p90].map((value) => ({ text: numberText(value, count) })),
        ...[ms.median, ms.p90].map((value) => ({ text: numberText(value, span) })),
        ...[operations, faults].map(({ median }: Spread) => ({ text: numberText(median, count) })),
        { text: brokenText(tally) },
      ];
      return [
        tableLine(cells, columns).trimEnd(),
        ...remarks(bug, tally).map((text) => style.notable(`      ${text}`)),
      ];
    },
  };
}

function numberText(value: number, write: (value: number) => string): string {
  return Number.isFinite(value) ? write(value) : "-";
}

/** Names the invariant that detected the bug most often, and counts the others. */
function brokenText({ brokenBy }: BugTally): string {
  const [first, ...others] = brokenBy;
  if (first === undefined) return "-";
  return others.length === 0 ? first[0] : `${first[0]} and ${others.length} more`;
}

function remarks({ expected }: Bug, { unexpected, falseAlarms }: BugTally): string[] {
  return [
    ...(unexpected === 0
      ? []
      : [`${counted(unexpected, "time")} by something other than ${expected.join(" or ")}`]),
    ...(falseAlarms.length === 0
      ? []
      : [
          `FALSE ALARM: without the bug, ${counted(falseAlarms.length, "seed")} broke something; ` +
            `the first is ${falseAlarms[0]?.seed}: ${falseAlarms[0]?.broken.join(", ")}`,
        ]),
  ];
}

const LEGEND =
  "found: in how many seed ranges. seeds, time: how many seeds and how much time it took to find the bug, as p50 " +
  "and p90 over the ranges. operations, faults: size of the failing plan. Every seed " +
  "was run without the bug as well, which must break nothing.";

export function renderBugsSummary(reports: readonly BugReport[], isComplete: boolean, page: Page): string[] {
  const { style, width } = page;
  const tallies = reports.filter(({ hunts }) => hunts.length > 0).map(tallyHunts);
  const bugs = [...new Set(reports.map(({ bug }) => bug))];
  /** Counts the bugs for which the condition holds under every strategy. */
  const countBugs = (holds: (tally: BugTally) => boolean): number =>
    bugs.filter((bug) => reports.every((report) => report.bug !== bug || holds(tallyHunts(report)))).length;
  const found = countBugs(isFound);
  const quick = countBugs((tally) => isFound(tally) && tally.seeds.median <= QUICK_SEEDS);
  const soundRuns = tallies.reduce((sum, tally) => sum + tally.soundRuns, 0);
  const alarms = tallies.reduce((sum, { falseAlarms }) => sum + falseAlarms.length, 0);
  const text =
    `${found} of ${counted(bugs.length, "bug")} found in every range, ${quick} of them within ${QUICK_SEEDS} ` +
    `seeds (p50); ${counted(alarms, "false alarm")} in ${counted(soundRuns, "run")} without them` +
    (isComplete ? "" : "; INTERRUPTED: partial results");
  const set = isComplete && found === bugs.length ? style.good : style.bad;
  const legend = indented(wrap(LEGEND, width).map(style.faint), "");
  return [...legend, "", ...strategyLines(reports, page), ...wrap(text, width).map(set)];
}

const STRATEGY_LEGEND =
  "seeds, time: of all hunts together. ratio: the time of a hunt divided by that of the first strategy, as a geometric " +
  "mean. A strategy is faster only if its whole interval is below 1.";

/** Renders the table that compares strategies, or nothing if there are fewer than two. */
function strategyLines(reports: readonly BugReport[], { style, width }: Page): string[] {
  const scores = scoreStrategies(reports);
  if (scores.length < 2) return [];
  const rows = scores.map(({ strategy, hunts, found, seeds, ms, ratio }, index) => [
    strategy,
    `${found} of ${hunts}`,
    count(seeds),
    span(ms),
    ratio?.mean.toFixed(2) ?? "-",
    (index === 0 ? null : ratio?.interval)?.map((end) => end.toFixed(2)).join(" to ") ?? "-",
  ]);
  const [titles = "", ...lines] = alignedLines(
    [["strategy", "found", "seeds", "time", "ratio", "95 % interval"], ...rows].map((row) =>
      row.map((text) => ({ text })),
    ),
    ["left", "left", "right", "right", "right", "left"],
  );
  return [style.faint(titles), ...lines, "", ...wrap(STRATEGY_LEGEND, width).map(style.faint), ""];
}

/** The target: three quarters of the bugs should be found within this many seeds. */
const QUICK_SEEDS = 100;
