import type { CheckedRecording, RecordedVerdict } from "../../../engine/check/checked-recording.ts";
import type { HistoryFinding, Remedy } from "../../../engine/check/history-finding.ts";
import type { Data, RecordedOperation } from "../../../engine/check/formats/recorded-history.ts";
import { namedLines, titledLines } from "../text/columns.ts";
import type { Page } from "../text/page.ts";
import { commandLine } from "../text/command-line.ts";
import { count, counted, span } from "../text/units.ts";
import { visible, visibleAtMost } from "../text/visible.ts";
import { bulleted, INDENT, indented, paragraph } from "../text/wrap.ts";
import { renderTransactions } from "./transactions-text.ts";

/** The result of checking one history file, or the reason why it could not be checked. */
export interface CheckedFile {
  readonly file: string;
  /** The verdict that `verdicts.tsv` expects for this file, if any. */
  readonly expected: RecordedVerdict | null;
  readonly checked: CheckedRecording | null;
  readonly problems: readonly string[];
  readonly ms: number;
}

const VALUE_LENGTH_MAX = 40;
const FINDINGS_SHOWN_MAX = 10;
const OPERATIONS_SHOWN_MAX = 30;
const WRITTEN_OUT_MAX = 3;
const WRITTEN_OUT_LENGTH_MAX = 2000;

/**
 * Whether the verdict differs from the expected one. An `unknown` verdict does not satisfy an expected pass
 * or violation.
 */
export function disagrees({ expected, checked }: CheckedFile): boolean {
  if (expected === null) return false;
  const verdict = checked?.report.verdict;
  return isRight(expected) ? verdict === undefined || !isRight(verdict) : verdict !== expected;
}

function isRight(verdict: RecordedVerdict): boolean {
  return verdict === "linearizable" || verdict === "valid";
}

export function renderCheck({ file, checked, ms }: CheckedFile, page: Page): string[] {
  if (checked === null) return [];
  if (checked.transactions !== undefined)
    return renderTransactions({ file, ms }, checked, checked.transactions, page);
  const { report, format, isFormatGuessed, model, isModelGuessed, reading, notes } = checked;
  const guessed = (isGuessed: boolean) => (isGuessed ? " (guessed)" : "");
  const shown = report.findings.slice(0, FINDINGS_SHOWN_MAX);
  const hidden = report.findings.length - shown.length;
  const facts = [
    ["format", format + guessed(isFormatGuessed)],
    [
      "model",
      `${model}${guessed(isModelGuessed)}, ${visibleAtMost(reading.initial, VALUE_LENGTH_MAX)} at first`,
    ],
    ["history", historyText(checked)],
    ["checked", `${methodText(checked)}, in ${span(ms)}`],
    ...notes.map((note) => ["note", visible(note)]),
  ];
  return [
    `${page.style.strong(visible(file))}  ${verdictText(report.verdict, page)}`,
    ...namedLines(facts, page),
    ...shown.flatMap((finding) => ["", ...renderFinding(finding, page)]),
    ...(hidden > 0 ? ["", page.style.faint(`… and ${counted(hidden, "more key")}`)] : []),
  ];
}

/**
 * Renders a table with one row per history, followed by the histories whose verdict was not the expected one.
 */
export function renderChecks(files: readonly CheckedFile[], page: Page): string[] {
  const { style } = page;
  const titles = ["history", "format", "model", "operations", "keys", "steps", "ms", "verdict"];
  const rows = files.map((each) => {
    const { file, checked, ms } = each;
    if (checked === null) return [visible(file), ...titles.slice(2).fill(""), "not read"];
    const { report, format, model } = checked;
    const wrong = disagrees(each) ? `, but ${each.expected ?? ""} by the table` : "";
    return [
      visible(file),
      format,
      model,
      ...[report.operationCount, report.keyCount, report.steps].map(count),
      ms.toFixed(1),
      { text: report.verdict + anomaliesText(checked) + wrong, set: setterOf(report.verdict, page) },
    ];
  });
  const wrong = files.filter(disagrees);
  const notes = files.flatMap(({ file, checked }) =>
    (checked?.notes ?? []).map((note) => `${file}: ${note}`),
  );
  const isTabled = files.some(({ expected }) => expected !== null);
  return [
    ...titledLines(titles, rows, page, ["left", "left", "left", "right", "right", "right", "right"]),
    "",
    `${counted(files.length, "histor").replace(/histors?$/, files.length === 1 ? "history" : "histories")}: ` +
      VERDICTS.filter((verdict) => verdict !== "valid" || countOf(files, verdict) > 0)
        .map((verdict) => `${count(countOf(files, verdict))} ${verdict}`)
        .join(", "),
    ...notes.map(visible),
    ...(isTabled
      ? [
          wrong.length === 0
            ? style.good("all match the expected verdicts")
            : style.bad(`${count(wrong.length)} with an unexpected verdict:`),
          ...wrong.map(
            ({ file, expected, checked }) =>
              `${INDENT}${visible(file)}: ${checked?.report.verdict ?? "not read"}, expected ${expected ?? ""}`,
          ),
        ]
      : []),
  ];
}

/** Lists the anomalies that the expected isolation level forbids, as in ": G-single-item, G2-item". */
function anomaliesText({ transactions }: CheckedRecording): string {
  const forbidden = transactions?.findings.filter(({ isForbidden }) => isForbidden) ?? [];
  const names = [...new Set(forbidden.map(({ anomaly }) => anomaly))];
  return names.length === 0 ? "" : `: ${names.join(", ")}`;
}

const VERDICTS: readonly RecordedVerdict[] = ["linearizable", "valid", "violation", "unknown"];

function countOf(files: readonly CheckedFile[], verdict: RecordedVerdict): number {
  return files.filter(({ checked }) => checked?.report.verdict === verdict).length;
}

/** Summarizes the history's size, and the events that were ignored. */
function historyText({ report, reading }: CheckedRecording): string {
  const { operationCount, keyCount, silentCount } = report;
  const { clientCount, keys, nemesisEventCount } = reading;
  const left = [
    nemesisEventCount === 0 ? null : `${counted(nemesisEventCount, "nemesis event")} ignored`,
    silentCount === 0 ? null : `${counted(silentCount, "nil response")} treated as unknown`,
  ].filter((part) => part !== null);
  const read = [
    counted(operationCount, "operation"),
    counted(keyCount, "key") + (keys === "pairs" ? " (in pairs with the values)" : ""),
    counted(clientCount, "client"),
  ];
  return [read.join(", "), ...left].join("; ");
}

function methodText({ report }: CheckedRecording): string {
  const { zoneKeys, searchedKeys, steps } = report;
  const search = `${counted(searchedKeys, "key")} by search (${counted(steps, "step")})`;
  if (!report.hasAnswers) return "nothing";
  if (searchedKeys === 0) return "by zones: written values are unique";
  return zoneKeys === 0 ? search : `${counted(zoneKeys, "key")} by zones, ${search}`;
}

function verdictText(verdict: RecordedVerdict, page: Page): string {
  return setterOf(verdict, page)(verdict);
}

function setterOf(verdict: RecordedVerdict, { style }: Page) {
  if (isRight(verdict)) return style.good;
  return verdict === "violation" ? style.bad : style.notable;
}

function renderFinding(finding: HistoryFinding, page: Page): string[] {
  const { verdict, key, summary, operations, remedies = [] } = finding;
  const notes = [...finding.notes, ...remedies.map(remedyText)];
  const { style } = page;
  const title = key === null ? verdict : `${verdict}, key ${visibleAtMost(key, VALUE_LENGTH_MAX)}`;
  const shown = operations.slice(0, OPERATIONS_SHOWN_MAX);
  const hidden = operations.length - shown.length;
  const rows = shown.map((operation) => [
    String(operation.line),
    visible(operation.process),
    callText(operation, VALUE_LENGTH_MAX),
    answerText(operation, VALUE_LENGTH_MAX),
  ]);
  return [
    setterOf(verdict, page)(title),
    ...paragraph(summary, page),
    ...indented(titledLines(["line", "process", "what", "result"], rows, page, ["right"]), INDENT),
    ...(hidden > 0 ? [style.faint(`${INDENT}… and ${count(hidden)} more`)] : []),
    ...indented(writtenOut(operations), INDENT),
    ...notes.flatMap((note) => bulleted(note, page)),
  ];
}

/**
 * Repeats operations whose values do not fit in the table, since the wrong part may be the one that was cut
 * off. They are taken in the order of their returns, because a search fails at the earliest one.
 */
function writtenOut(operations: readonly RecordedOperation[]): string[] {
  const textOf = (operation: RecordedOperation, lengthMax: number): string =>
    `${callText(operation, lengthMax)} → ${answerText(operation, lengthMax)}`;
  return operations
    .filter((each) => textOf(each, VALUE_LENGTH_MAX) !== textOf(each, WRITTEN_OUT_LENGTH_MAX))
    .sort((a, b) => a.returnAt - b.returnAt)
    .slice(0, WRITTEN_OUT_MAX)
    .map((each) => `line ${each.line}: ${textOf(each, WRITTEN_OUT_LENGTH_MAX)}`);
}

function remedyText(remedy: Remedy): string {
  if ("initial" in remedy) {
    const value = JSON.stringify(remedy.initial);
    return `The history would pass if the initial value were ${value}: ${commandLine(["--initial", value])}`;
  }
  if ("model" in remedy)
    return `The history would pass if entries could be dequeued in any order: --model ${remedy.model}`;
  if ("nilRead" in remedy) {
    return "The history would pass if reads of nil were ignored, as in Knossos: --nil unknown";
  }
  return "The history would pass if a failed cas were ignored, as in Knossos: --failed-cas ignored";
}

function dataText(value: Data, lengthMax: number): string {
  return value === null ? "" : ` ${visibleAtMost(JSON.stringify(value), lengthMax)}`;
}

function callText({ f, input }: RecordedOperation, lengthMax: number): string {
  return visible(f) + dataText(input, lengthMax);
}

function answerText({ result, output, returnAt, isAbsent }: RecordedOperation, lengthMax: number): string {
  if (result !== "ok") return returnAt === Number.POSITIVE_INFINITY ? `${result}, never returned` : result;
  return isAbsent === true ? "ok, found nothing" : `ok${dataText(output, lengthMax)}`;
}

/** The output of `check --json`, which has the same content as the text report. */
export function checkJson(files: readonly CheckedFile[]): object {
  return {
    files: files.map((each) => {
      const { file, expected, checked, problems, ms } = each;
      const base = {
        file,
        ...(expected !== null && { expected, agrees: !disagrees(each) }),
        ms: Math.round(ms),
      };
      if (checked === null) return { ...base, verdict: null, problems };
      const { report, drawings: _, ...how } = checked;
      return { ...base, ...how, ...report };
    }),
  };
}
