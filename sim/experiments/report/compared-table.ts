import type { ComparedRow } from "../compare/compare-all.ts";
import { type Difference, DIFFERENCE_KINDS, DIFFERENCES } from "../compare/difference.ts";
import type { Operation } from "../../engine/contract/history.ts";
import { subjectName, subjectTitle } from "../../engine/contract/subject.ts";
import type { Job } from "../../engine/registry/job.ts";
import { time } from "../../engine/text/time-text.ts";
import { operationWords } from "./operation-words.ts";
import { alignedLines, type Cell } from "../../campaign/report/text/columns.ts";
import type { Page } from "../../campaign/report/text/page.ts";
import { count, counted } from "../../campaign/report/text/units.ts";
import { visible } from "../../campaign/report/text/visible.ts";
import { indented, wrap } from "../../campaign/report/text/wrap.ts";

/** The others are in the table. */
const EXAMPLES_MAX = 8;
const INDENT = "  ";

export interface ComparedOptions<J extends Job> {
  /** The command that shows the difference of one seed. */
  readonly commandOf: (job: J, seed: number) => string;
  /** Whether the command was interrupted. */
  readonly isPartial: boolean;
}

/** Which scenarios behave differently with another build, with an example of each. */
export function renderCompared<J extends Job>(
  rows: readonly ComparedRow<J>[],
  { commandOf, isPartial }: ComparedOptions<J>,
  page: Page,
): string[] {
  const { style } = page;
  const runs = rows.reduce((sum, { seedCount }) => sum + seedCount, 0);
  const other = rows.filter(({ first }) => first !== null);
  const ending = isPartial ? "; interrupted" : "";
  if (runs === 0) return [style.notable(`Nothing was compared${ending}`)];
  if (other.length === 0) {
    const text = `SAME: both builds did the same in ${counted(runs, "run")}${ending}`;
    return [isPartial ? text : style.good(text)];
  }
  const differing = other.reduce((sum, { counts }) => sum + sumOf(Object.values(counts)), 0);
  const easiest = other.toSorted((a, b) => rankOf(a) - rankOf(b));
  const kinds = DIFFERENCE_KINDS.filter((kind) => other.some(({ counts }) => counts[kind] > 0));
  return [
    ...tableOf(other, page),
    "",
    ...alignedLines(
      kinds.map((kind) => [{ text: kind }, { text: DIFFERENCES[kind] }]),
      ["left", "left"],
    ),
    ...easiest.slice(0, EXAMPLES_MAX).flatMap((row) => exampleOf(row, commandOf, page)),
    "",
    style.bad(`DIFFERENT: ${count(differing)} of ${counted(runs, "run")}${ending}`),
  ];
}

function tableOf<J extends Job>(rows: readonly ComparedRow<J>[], { style }: Page): string[] {
  const titles = ["scenario", subjectTitle(rows.map(({ job }) => job.policy)), "seeds", ...DIFFERENCE_KINDS];
  const header = titles.map((text): Cell => ({ text, set: style.faint }));
  const cells = rows.map(({ job, seedCount, counts }): Cell[] => [
    { text: visible(job.scenario.name) },
    { text: visible(subjectName(job.policy)) },
    { text: count(seedCount) },
    ...DIFFERENCE_KINDS.map((kind) => ({ text: counts[kind] === 0 ? "-" : count(counts[kind]) })),
  ]);
  return alignedLines([header, ...cells], ["left", "left", "right", "right", "right", "right", "right"]);
}

function exampleOf<J extends Job>(
  { job, first }: ComparedRow<J>,
  commandOf: ComparedOptions<J>["commandOf"],
  { width }: Page,
): string[] {
  if (first === null) return [];
  const { seed, difference } = first;
  const title = `${job.scenario.name}, ${subjectName(job.policy)}, seed ${seed}`;
  return [
    "",
    visible(title),
    ...indented(
      textOf(difference).flatMap((line) => wrap(visible(line), width - INDENT.length)),
      INDENT,
    ),
    INDENT + commandOf(job, seed),
  ];
}

function textOf(difference: Difference): string[] {
  if ("summary" in difference) return [difference.summary];
  const { kind, before, now } = difference;
  const operation = (before ?? now) as Operation;
  const [deed] = operationWords(operation);
  const show = kind === "times" ? endOf : answerOf;
  return [`${deed}, at ${time(operation.callUs)}`, `before: ${show(before)}; now: ${show(now)}`];
}

function answerOf(operation: Operation | null): string {
  if (operation === null) return "nobody asks";
  const [, answer] = operationWords(operation);
  return operation.error === null ? answer : `${answer} (${operation.error})`;
}

function endOf(operation: Operation | null): string {
  return operation === null ? "nobody asks" : `answered at ${time(operation.returnUs)}`;
}

function rankOf<J extends Job>({ first }: ComparedRow<J>): number {
  return first === null ? DIFFERENCE_KINDS.length : DIFFERENCE_KINDS.indexOf(first.difference.kind);
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((sum, each) => sum + each, 0);
}
