import type { DocumentRow } from "../../../search/document/document.ts";
import { type Finding, untestedReasons } from "../../../search/findings.ts";
import { alignedLines, type Cell } from "../../text/columns.ts";
import type { Page } from "../../text/page.ts";
import { count, counted } from "../../text/units.ts";
import { cut, visible } from "../../text/visible.ts";
import { indented } from "../../text/wrap.ts";
import { plainWords } from "./plain-words.ts";

/** How many expected problems to show, the most frequent first. Unexpected ones are always shown. */
const EXPECTED_MAX = 6;
const LABEL_WIDTH_MAX = 56;
const POLICY_WIDTH_MAX = 24;
const COUNT_WIDTH = 7;
const INDENT = "  ";

interface ProblemRow {
  readonly label: string;
  readonly isExpected: boolean;
  /** In how many runs of each policy it occurred. */
  readonly counts: readonly number[];
}

/** A table of the problems, with a column for each policy. */
export function renderProblems(
  rows: readonly DocumentRow[],
  findings: readonly Finding[],
  page: Page,
): string[] {
  const { style } = page;
  const all = [...new Set(rows.map(({ policy }) => policy))];
  const policies = all.slice(0, columnCount(all, page.width));
  const problems = problemRows(findings, policies);
  const expected = problems.filter(({ isExpected }) => isExpected);
  const shown = [...problems.filter(({ isExpected }) => !isExpected), ...expected.slice(0, EXPECTED_MAX)];
  const sumOf = (figure: (row: DocumentRow) => number): Cell[] =>
    policies.map((policy) => {
      const own = rows.filter((row) => row.policy === policy);
      return { text: count(own.reduce((sum, row) => sum + figure(row), 0)) };
    });
  const lines = [
    ["runs", ...policies.map((policy) => cut(visible(policy), POLICY_WIDTH_MAX))].map((text) => ({
      text,
      set: style.faint,
    })),
    [{ text: "in all" }, ...sumOf(({ tally }) => tally.seedCount)],
    [
      { text: "nothing went wrong" },
      ...sumOf(({ tally }) =>
        untestedReasons(tally).length > 0
          ? 0
          : tally.seedCount - tally.violatingSeedCount - errorCount(tally.errors),
      ),
    ],
    ...shown.map(({ label, counts, isExpected }): Cell[] => [
      { text: cut(visible(label), LABEL_WIDTH_MAX), set: isExpected ? undefined : style.bad },
      ...counts.map((number) => ({ text: number === 0 ? "-" : count(number) })),
    ]),
  ];
  const hidden = expected.length - Math.min(expected.length, EXPECTED_MAX);
  const others = all.length - policies.length;
  return indented(
    [
      ...alignedLines(lines, ["left", ...policies.map(() => "right" as const)]),
      ...(hidden > 0 ? [style.faint(`and ${counted(hidden, "rarer problem")}`)] : []),
      ...(others > 0
        ? [style.faint(others === 1 ? "and 1 more policy" : `and ${others} more policies`)]
        : []),
    ],
    INDENT,
  );
}

/** How many policies fit. The first one always has a column. */
function columnCount(policies: readonly string[], width: number): number {
  let room = width - LABEL_WIDTH_MAX - INDENT.length;
  const tooMany = policies.findIndex((policy) => {
    room -= Math.max(COUNT_WIDTH, Math.min(POLICY_WIDTH_MAX, visible(policy).length)) + 2;
    return room < 0;
  });
  return tooMany < 0 ? policies.length : Math.max(1, tooMany);
}

function problemRows(findings: readonly Finding[], policies: readonly string[]): ProblemRow[] {
  const problems = new Map<string, { label: string; isExpected: boolean; counts: number[] }>();
  for (const { kind, name, policy, seedCount, isExpected } of findings) {
    const key = JSON.stringify([kind, name, isExpected]);
    const problem = problems.get(key) ?? {
      label: labelOf(kind, name),
      isExpected,
      counts: policies.map(() => 0),
    };
    problems.set(key, problem);
    const at = policies.indexOf(policy);
    if (at >= 0) problem.counts[at] = (problem.counts[at] ?? 0) + seedCount;
  }
  return [...problems.values()].sort((a, b) => Math.max(...b.counts) - Math.max(...a.counts));
}

function labelOf(kind: Finding["kind"], name: string): string {
  switch (kind) {
    case "violation":
      return plainWords(name) ?? name;
    case "bound":
      return `beyond ${name}`;
    case "error":
      return `did not end: ${name}`;
    case "untested":
      return "nothing was tested";
    case "nondeterminism":
      return "not deterministic";
  }
}

function errorCount(errors: readonly { readonly seedCount: number }[]): number {
  return errors.reduce((sum, { seedCount }) => sum + seedCount, 0);
}
