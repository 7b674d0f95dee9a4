import { requestText, resultText, valueText } from "../../campaign/report/run/certificate.ts";
import { sumOf } from "../../engine/kernel/collections.ts";
import type { ComparedRow } from "../compare/compare-all.ts";
import { type BuildDifference, DIFFERENCE_KINDS, DIFFERENCES } from "../compare/difference.ts";
import type { Operation } from "../../engine/contract/history.ts";
import { subjectName, subjectTitle } from "../../engine/contract/subject.ts";
import type { Job } from "../../engine/registry/job.ts";
import { time } from "../../engine/text/time-text.ts";
import { alignedLines, titledLines } from "../../campaign/report/text/columns.ts";
import type { Page } from "../../campaign/report/text/page.ts";
import { count, counted, exactSpan } from "../../campaign/report/text/units.ts";
import { visible, visibleAtMost } from "../../campaign/report/text/visible.ts";
import { INDENT, paragraph } from "../../campaign/report/text/wrap.ts";

/** The maximum number of differences that are shown with an example. The others appear only in the table. */
const EXAMPLES_MAX = 8;

export interface ComparedOptions<J extends Job> {
  readonly commandOf: (job: J, seed: number) => string;
  readonly isPartial: boolean;
}

/** Renders which scenarios behave differently with another build, with an example of each. */
export function renderCompared<J extends Job>(
  rows: readonly ComparedRow<J>[],
  { commandOf, isPartial }: ComparedOptions<J>,
  page: Page,
): string[] {
  const { style } = page;
  const runs = sumOf(rows, ({ seedCount }) => seedCount);
  const other = rows.filter(({ first }) => first !== null);
  const ending = isPartial ? "; interrupted" : "";
  if (runs === 0) return [style.notable(`Nothing was compared${ending}`)];
  if (other.length === 0) {
    const text = `SAME: both builds did the same in ${counted(runs, "run")}${ending}`;
    return [isPartial ? text : style.good(text)];
  }
  const differing = sumOf(other, ({ counts }) => sumOf(DIFFERENCE_KINDS, (kind) => counts[kind]));
  const easiest = other.toSorted((a, b) => rankOf(a) - rankOf(b));
  const kinds = DIFFERENCE_KINDS.filter((kind) => other.some(({ counts }) => counts[kind] > 0));
  return [
    ...tableOf(other, page),
    "",
    ...alignedLines(kinds.map((kind) => [kind, DIFFERENCES[kind]])),
    ...easiest.slice(0, EXAMPLES_MAX).flatMap((row) => exampleOf(row, commandOf, page)),
    "",
    style.bad(`DIFFERENT: ${count(differing)} of ${counted(runs, "run")}${ending}`),
  ];
}

function tableOf<J extends Job>(rows: readonly ComparedRow<J>[], page: Page): string[] {
  const titles = ["scenario", subjectTitle(rows.map(({ job }) => job.policy)), "seeds", ...DIFFERENCE_KINDS];
  const cells = rows.map(({ job, seedCount, counts }) => [
    visible(job.scenario.name),
    visible(subjectName(job.policy)),
    count(seedCount),
    ...DIFFERENCE_KINDS.map((kind) => (counts[kind] === 0 ? "-" : count(counts[kind]))),
  ]);
  return titledLines(titles, cells, page, ["left", "left", "right", "right", "right", "right", "right"]);
}

function exampleOf<J extends Job>(
  { job, first }: ComparedRow<J>,
  commandOf: ComparedOptions<J>["commandOf"],
  page: Page,
): string[] {
  if (first === null) return [];
  const { seed, difference } = first;
  const title = `${job.scenario.name}, ${subjectName(job.policy)}, seed ${seed}`;
  return [
    "",
    visible(title),
    ...textOf(difference).flatMap((line) => paragraph(line, page)),
    INDENT + commandOf(job, seed),
  ];
}

function textOf(difference: BuildDifference): string[] {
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

const KEY_LENGTH_MAX = 40;

/** Describes an operation without abbreviations: "c3 writes c3:12 to k1 through n3", and "acknowledged". */
function operationWords(operation: Operation): readonly [deed: string, answer: string] {
  const { client, machine } = operation;
  // After all faults, every key is read through every machine.
  const who = client === `audit-${machine}` ? "the final check" : visible(client);
  return [`${who} ${deedOf(operation)} through ${visible(machine)}`, answerWords(operation)];
}

function deedOf(operation: Operation): string {
  const { kind, value, ttlMs, expected } = operation;
  const key = visibleAtMost(operation.key, KEY_LENGTH_MAX);
  const written = value === null ? "nothing" : valueText(value);
  const ttl = ttlMs === null ? "" : `, TTL ${exactSpan(ttlMs)},`;
  switch (kind) {
    case "get":
      return `reads ${key}`;
    case "set":
      return `writes ${written} to ${key}${ttl}`;
    case "delete":
      return `deletes ${key}`;
    case "compareAndSet":
      return `puts ${written} into ${key} in place of ${typeof expected === "string" ? valueText(expected) : "nothing"}${ttl}`;
    case "touch":
      return `renews the TTL of ${key}`;
    case "getOrLoad":
      return `reads ${key}, or loads ${written}`;
    case "call":
      return `asks for ${requestText(operation)}`;
  }
}

function answerWords(operation: Operation): string {
  const { kind, result, value, found, effect } = operation;
  if (result === "indeterminate") return "no answer";
  if (result === "fail") return "refused";
  if (kind === "call") return resultText(operation);
  if (kind !== "get" && effect !== "found") return "acknowledged";
  const read = kind === "get" ? value : found;
  return typeof read === "string" ? `finds ${valueText(read)}` : "finds nothing";
}
