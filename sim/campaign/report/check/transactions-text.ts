import type { CheckedRecording } from "../../../engine/check/checked-recording.ts";
import { cycleSentences } from "../../../engine/check/transactions/cycle-sentences.ts";
import { strongest, weakest } from "../../../engine/check/transactions/isolation-levels.ts";
import type {
  LevelVerdict,
  TransactionFinding,
  TransactionReport,
} from "../../../engine/check/transactions/transaction-report.ts";
import { namedLines, titledLines } from "../text/columns.ts";
import type { Page } from "../text/page.ts";
import { counted, span } from "../text/units.ts";
import { visible, visibleAtMost } from "../text/visible.ts";
import { bulleted, INDENT, indented, paragraph } from "../text/wrap.ts";

const FINDINGS_SHOWN_MAX = 10;
const DID_LENGTH_MAX = 120;

export function renderTransactions(
  { file, ms }: { readonly file: string; readonly ms: number },
  checked: CheckedRecording,
  transactions: TransactionReport,
  page: Page,
): string[] {
  const { style } = page;
  const { report, format, isFormatGuessed, reading, notes } = checked;
  const { expected, checks, undecided, levels, findings } = transactions;
  const verdict = {
    violation: style.bad(`violation, not ${expected}`),
    unknown: style.notable(`unknown, perhaps not ${expected}`),
    valid: style.good(expected),
    linearizable: style.good(expected),
  }[report.verdict];
  const named = (verdict: LevelVerdict["verdict"]): string[] =>
    levels.filter((level) => level.verdict === verdict).map(({ name }) => name);
  const none = (known: string): string =>
    `no isolation level${named("unknown").length === 0 ? "" : ` ${known}`}`;
  const left =
    reading.nemesisEventCount === 0 ? "" : `; ${counted(reading.nemesisEventCount, "nemesis event")} ignored`;
  const facts = [
    ["format", format + (isFormatGuessed ? " (guessed)" : "")],
    ...(checked.model === "transactions" ? [] : [["judged", `as ${checked.model}`]]),
    [
      "history",
      `${counted(report.operationCount, checked.model === "transactions" ? "transaction" : "operation")}, ` +
        `${counted(report.keyCount, "key")}, ` +
        counted(reading.clientCount, "client") +
        left,
    ],
    ...(levels.length === 0
      ? []
      : [
          ["keeps", strongest(named("valid")).join(", ") || none("that could be shown")],
          ["breaks", weakest(named("invalid")).join(", ") || none("that could be ruled out")],
        ]),
    ...(named("unknown").length === 0 ? [] : [["unknown", weakest(named("unknown")).join(", ")]]),
    ...(report.verdict === "unknown" && undecided !== undefined ? [["because", visible(undecided)]] : []),
    ...(checks === undefined
      ? []
      : checks.split("; ").map((each, index) => [index === 0 ? "rules" : "", each])),
    ["checked", `in ${span(ms)}`],
    ...notes.map((note) => ["note", visible(note)]),
  ];
  const hidden = findings.length - FINDINGS_SHOWN_MAX;
  return [
    `${style.strong(visible(file))}  ${verdict}`,
    ...namedLines(facts, page),
    ...findings.slice(0, FINDINGS_SHOWN_MAX).flatMap((finding) => ["", ...renderFinding(finding, page)]),
    ...(hidden > 0 ? ["", style.faint(`… and ${counted(hidden, "more finding")}`)] : []),
  ];
}

function renderFinding(
  { anomaly, breaks, isForbidden, summary, transactions, cycles, notes }: TransactionFinding,
  page: Page,
): string[] {
  const { style } = page;
  const titles = ["", "line", "process", "result", "what"];
  const rows = transactions.map(({ name, line, process, result, did }) => [
    name,
    line === 0 ? "" : String(line),
    visible(process),
    result,
    visibleAtMost(did, DID_LENGTH_MAX),
  ]);
  return [
    `${(isForbidden ? style.bad : style.notable)(anomaly)}, which breaks ${breaks}`,
    ...paragraph(summary, page),
    ...indented(titledLines(titles, rows, page, ["left", "right"]), INDENT),
    ...cycles.flatMap((cycle) => [
      ...(cycle.condition === null ? [] : paragraph(`${cycle.condition}:`, page)),
      ...cycleSentences(cycle).flatMap((sentence) => bulleted(sentence, page)),
    ]),
    ...notes.flatMap((note) => paragraph(note, page)),
  ];
}
