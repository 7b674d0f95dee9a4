import type { CheckedRecording, CheckRecordingOptions, RecordedReport } from "./check-recording.ts";
import { strangeNotes } from "./check-bytes.ts";
import type { HistoryKind } from "./find-kind.ts";
import { noOperation, type OpenedHistory } from "./formats/read-history.ts";
import { readOperations } from "./formats/read-operations.ts";
import { createRemarks, type Remarks } from "./formats/remarks.ts";
import type { Drawing } from "./drawing.ts";
import { reportTransactions } from "./transactions/report-transactions.ts";
import { drawTransactions } from "./transactions/draw-transactions.ts";
import { type IsolationLevel, strictSerializable } from "./transactions/isolation-levels.ts";
import { compareOrders } from "./transactions/compare-orders.ts";
import { hasRegisters, judgeTransactions } from "./transactions/judge-transactions.ts";
import { logTransactions } from "./transactions/log-transactions.ts";
import { shownData } from "./transactions/shown.ts";
import type { TransactionLog } from "./transactions/transaction-log.ts";
import type { TransactionFinding, TransactionReport } from "./transactions/transaction-report.ts";
import type { Writers } from "./transactions/writers.ts";
import { counted } from "./wording.ts";
import { checkAccounts } from "./workloads/check-accounts.ts";
import { checkLogs } from "./workloads/check-logs.ts";
import { logWrittenValues } from "./workloads/log-written-values.ts";

type SeveralKind = Exclude<HistoryKind, "objects">;

interface Checked {
  readonly transactions: TransactionReport;
  readonly operationCount: number;
  readonly keyCount: number;
  readonly clientCount: number;
  readonly notes: readonly string[];
  readonly drawing: Drawing | null;
}

const INITIAL_NOTE =
  "what nobody wrote may have been there in the beginning: --initial 0 says that it was 0.";
const KEY_NOTE =
  "the key of an event is not read, since a transaction names its own keys: to keep groups of transactions apart, " +
  "write each value as a pair, as in [7 [[:r x nil]]].";
const TOTAL_NOTE = "the total of the balances is that of the first read; --initial 100 says that it is 100.";

const NAMES: Readonly<Record<SeveralKind, string>> = {
  transactions: "transactions",
  accounts: "accounts, whose balances must add up",
  logs: "logs that messages are sent to and polled from",
  "written-values": "values that are written one by one and read together",
};

/**
 * Judges operations that are about several objects at once, by the isolation level that they must keep.
 *
 * @throws HistoryProblem
 */
export async function checkSeveral(
  kind: SeveralKind,
  opened: OpenedHistory,
  options: CheckRecordingOptions,
): Promise<CheckedRecording> {
  const { chosen } = opened;
  const { order, expect = strictSerializable } = options;
  const remarks = createRemarks();
  const checked =
    kind === "transactions"
      ? await checkStream(opened, options, expect, remarks)
      : await checkAll(kind, opened, options, expect, remarks);
  if (checked.operationCount === 0) throw noOperation(remarks);
  return {
    report: reportOf(checked),
    format: chosen.name,
    isFormatGuessed: options.format === undefined,
    model: NAMES[kind],
    isModelGuessed: true,
    reading: {
      clientCount: checked.clientCount,
      keys: "fields",
      order: chosen.isTimed === true ? "times" : (order ?? "lines"),
      initial: shownData(options.initial ?? null),
      nemesisEventCount: remarks.asideCount,
    },
    notes: [...checked.notes, ...remarkNotes(remarks)],
    transactions: checked.transactions,
    ...(checked.drawing !== null && { drawings: [checked.drawing] }),
  };
}

function remarkNotes({ uncalledCount, disorder, strangeNames }: Remarks): string[] {
  return [
    ...strangeNotes([...strangeNames]),
    ...(uncalledCount === 0
      ? []
      : [
          `${counted(uncalledCount, "transaction")} ${uncalledCount === 1 ? "has" : "have"} an answer and no call: each ` +
            "may have begun when its client was free.",
        ]),
    ...(disorder === null
      ? []
      : [
          `by its time line ${disorder.line} is earlier than line ${disorder.laterLine}; the verdict is the same in both orders.`,
        ]),
  ];
}

/** Transactions are read one by one: of a file of any size only what they did is kept. */
async function checkStream(
  { chosen, text }: OpenedHistory,
  { order, isDrawn, initial }: CheckRecordingOptions,
  expect: IsolationLevel,
  remarks: Remarks,
): Promise<Checked> {
  const items = chosen.stream(text, { order, isSorting: order === "times", remarks });
  let hasKeys = false;
  async function* noted(): typeof items {
    for await (const item of items) {
      hasKeys ||= "key" in item && item.key !== null;
      yield item;
    }
  }
  const log = await logTransactions(noted(), initial);
  if (order === undefined && remarks.disorder !== null) compareOrders(log, expect, remarks.disorder);
  const found = judged(log, expect, isDrawn);
  const mayHaveBegun =
    found.transactions.anomalies["garbage-read"] !== undefined && initial === undefined && hasRegisters(log);
  return {
    ...found,
    operationCount: log.count,
    keyCount: log.keyNames.length,
    clientCount: log.clientNames.length,
    notes: [...found.notes, ...(mayHaveBegun ? [INITIAL_NOTE] : []), ...(hasKeys ? [KEY_NOTE] : [])],
  };
}

async function checkAll(
  kind: Exclude<SeveralKind, "transactions">,
  { chosen, text }: OpenedHistory,
  { order, initial, isDrawn, keys: givenKeys }: CheckRecordingOptions,
  expect: IsolationLevel,
  remarks: Remarks,
): Promise<Checked> {
  const keys = kind === "written-values" ? givenKeys : "none";
  const read = await readOperations(chosen, text, { order, keys, remarks, allowsUnnamed: true });
  const { operations } = read.history;
  const found =
    kind === "accounts"
      ? {
          transactions: checkAccounts(operations, expect, initial),
          drawing: null,
          notes: initial === undefined ? [TOTAL_NOTE] : [],
        }
      : kind === "logs"
        ? { transactions: checkLogs(operations, initial), drawing: null, notes: [] }
        : judged(logWrittenValues(operations, initial), expect, isDrawn);
  const clientCount = new Set(operations.map(({ process }) => process)).size;
  const keyCount = new Set(operations.flatMap(({ key }) => key ?? [])).size || 1;
  return { ...found, operationCount: operations.length, keyCount, clientCount };
}

function judged(
  log: TransactionLog,
  expect: IsolationLevel,
  isDrawn: boolean | undefined,
): Pick<Checked, "transactions" | "drawing" | "notes"> {
  const judged = judgeTransactions(log);
  const transactions = reportTransactions(judged, expect);
  const drawing = isDrawn === true ? drawTransactions(judged, transactions) : null;
  return { transactions, drawing, notes: repeatedNotes(judged.evidence.writers) };
}

function repeatedNotes({ repeatedCount }: Writers): string[] {
  if (repeatedCount === 0) return [];
  const were = repeatedCount === 1 ? "was" : "were";
  return [
    `${counted(repeatedCount, "value")} ${were} written more than once to the same key: reads of such a value say nothing.`,
  ];
}

/** The same in the words of all histories. */
function reportOf({ transactions, operationCount, keyCount }: Checked): RecordedReport {
  const { expected, levels, findings } = transactions;
  const level = levels.find(({ name }) => name === expected);
  // Logs have no levels: they are right or not.
  const levelVerdict = level?.verdict ?? (findings.length === 0 ? "valid" : "invalid");
  const verdict = levelVerdict === "invalid" ? "violation" : levelVerdict;
  return {
    verdict,
    operationCount,
    keyCount,
    zoneKeys: 0,
    searchedKeys: 0,
    steps: 0,
    silentCount: 0,
    hasAnswers: true,
    findings: findings
      .filter(({ isForbidden }) => isForbidden)
      .map((finding) => ({
        verdict: "violation",
        key: null,
        summary: `${finding.anomaly}: ${finding.summary}`,
        operations: [],
        notes: finding.cycles.flatMap(({ steps }) => steps.map(sentenceOf)),
      })),
  };
}

function sentenceOf({ from, to, reason }: TransactionFinding["cycles"][number]["steps"][number]): string {
  return `${from} comes before ${to}, because ${reason}.`;
}
