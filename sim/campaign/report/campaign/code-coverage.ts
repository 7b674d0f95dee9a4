/**
 * Reports a campaign's coverage of the user's code, as an lcov tracefile (see `man geninfo`) or as a short
 * summary.
 */
import type { CampaignRow } from "../../search/ledger.ts";
import {
  type CodePoint,
  comparePoints,
  type FileCoverage,
  mergeCoverage,
} from "../../../engine/contract/code-coverage.ts";
import { sourceReports } from "./source-gaps.ts";

const LISTED_MAX = 30;

const filesOf = (rows: readonly CampaignRow[]): FileCoverage[] =>
  mergeCoverage(rows.flatMap(({ tally }) => tally.code ?? []));

function pointsOf({ file, points, counts }: FileCoverage, wanted: CodePoint[0]) {
  return points.flatMap(([kind, line, column, name], at) =>
    kind === wanted ? [{ file, line, column, name, count: counts[at] ?? 0 }] : [],
  );
}

/**
 * A line's hit count is the highest count of any coverage point on it. lcov requires a line entry for every
 * function and branch.
 */
function linesOf({ points, counts }: FileCoverage): { readonly line: number; readonly count: number }[] {
  const lines = new Map<number, number>();
  for (const [at, [, line]] of points.entries())
    lines.set(line, Math.max(lines.get(line) ?? 0, counts[at] ?? 0));
  return [...lines].map(([line, count]) => ({ line, count }));
}

type Counted = readonly { readonly count: number }[];
const hitsOf = (list: Counted): number => list.filter(({ count }) => count > 0).length;
const totals = (prefix: string, list: Counted): string[] => [
  `${prefix}F:${list.length}`,
  `${prefix}H:${hitsOf(list)}`,
];

/** The coverage of policy files, in which a count is a number of runs. */
function policyFilesOf(rows: readonly CampaignRow[]): FileCoverage[] {
  return sourceReports(rows)
    .flatMap(({ files }) => files)
    .map(({ file, outline, reached }) => {
      const sorted = [...outline.points.entries()].sort(([, a], [, b]) => comparePoints(a, b));
      return {
        file,
        points: sorted.map(([, point]) => point),
        counts: sorted.map(([at]) => reached[at] ?? 0),
      };
    });
}

export function lcovText(rows: readonly CampaignRow[]): string {
  return mergeCoverage([...filesOf(rows), ...policyFilesOf(rows)])
    .map((file) => {
      const [functions, branches, lines] = [
        pointsOf(file, "function"),
        pointsOf(file, "branch"),
        linesOf(file),
      ];
      return [
        "TN:",
        `SF:${file.file}`,
        ...functions.map(({ line, column, name }) => `FN:${line},${name}@${line}:${column}`),
        ...functions.map(({ line, column, name, count }) => `FNDA:${count},${name}@${line}:${column}`),
        ...totals("FN", functions),
        ...branches.map(({ line, column, name, count }) => `BRDA:${line},${column},${name},${count}`),
        ...totals("BR", branches),
        ...lines.map(({ line, count }) => `DA:${line},${count}`),
        ...totals("L", lines),
        "end_of_record\n",
      ].join("\n");
    })
    .join("");
}

export interface CodeSummary {
  /** The coverage totals, such as `80 of 100 lines, 12 of 20 branches, 1 of 3 catch blocks`. */
  readonly shares: string;
  readonly catchCount: number;
  /** The catch blocks that never ran. */
  readonly missed: readonly { readonly file: string; readonly line: number }[];
}

/** Summarizes the code coverage of all rows. Returns null if the campaign collected none. */
export function codeSummaryOf(rows: readonly CampaignRow[]): CodeSummary | null {
  const files = filesOf(rows);
  if (files.length === 0) return null;
  const catches = files.flatMap((file) => pointsOf(file, "catch"));
  const lists = {
    lines: files.flatMap(linesOf),
    branches: files.flatMap((file) => pointsOf(file, "branch")),
    "catch blocks": catches,
  };
  const shares = Object.entries(lists).map(([name, list]) => `${hitsOf(list)} of ${list.length} ${name}`);
  return {
    shares: shares.join(", "),
    catchCount: catches.length,
    missed: catches.filter(({ count }) => count === 0),
  };
}

export function codeCoverageLines(rows: readonly CampaignRow[]): string[] {
  const summary = codeSummaryOf(rows);
  if (summary === null) return [];
  const missed = summary.missed.map(({ file, line }) => `${file}:${line}`);
  const more = missed.length > LISTED_MAX ? `, and ${missed.length - LISTED_MAX} more` : "";
  return [
    `Code coverage: ${summary.shares}`,
    ...(missed.length === 0
      ? []
      : [`Catch blocks that never ran: ${missed.slice(0, LISTED_MAX).join(", ")}${more}`]),
  ];
}
