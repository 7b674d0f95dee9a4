import type { SearchBudget } from "../model-search/decide.ts";
import { counted } from "../wording.ts";
import { at } from "./columns.ts";
import type { Evidence } from "./evidence.ts";
import { createNames } from "./explain-cycle.ts";
import { type IsolationLevel, isolationLevels, strictSerializable } from "./isolation-levels.ts";
import type { JudgedTransactions } from "./judge-transactions.ts";
import {
  FOUND_LIST,
  FOUND_NOTHING,
  FOUND_OTHER_LIST,
  FOUND_VALUE,
  type TransactionLog,
  WRITE,
} from "./transaction-log.ts";
import { foundList } from "./found.ts";
import { searchSerialOrder } from "./search-serial-order.ts";
import { showTransactions } from "./show-transactions.ts";
import type { LevelVerdict, TransactionFinding, TransactionReport } from "./transaction-report.ts";
import { NOBODY, SEVERAL } from "./writers.ts";

/** Downgrades a level from `valid` to `unknown` if the search for its anomalies was incomplete. */
export function withProvenLevels(
  report: TransactionReport,
  judged: JudgedTransactions,
  budget: SearchBudget,
): TransactionReport {
  const ambiguousCount = countAmbiguousReads(judged.evidence);
  const proven =
    ambiguousCount === 0
      ? withKnownOrders(report, judged)
      : withSerialOrder(report, judged.evidence.log, budget);
  if (proven.levels.find(({ name }) => name === report.expected)?.verdict !== "unknown") return proven;
  const undecided =
    ambiguousCount === 0
      ? "the level depends on the order of the writes, and not every order could be tried"
      : `${counted(ambiguousCount, "read")} found a value that was written more than once; write each value once to a key`;
  return { ...proven, undecided };
}

function without(
  report: TransactionReport,
  isUnproven: (level: IsolationLevel) => boolean,
): TransactionReport {
  const levels = report.levels.map((each, index): LevelVerdict =>
    each.verdict === "valid" && isUnproven(isolationLevels[index] as IsolationLevel)
      ? { ...each, verdict: "unknown" }
      : each,
  );
  return { ...report, levels };
}

/**
 * Tries to prove the levels by finding a serial order. This is needed if some reads have several possible
 * writers, because the dependency graph omits such reads.
 */
function withSerialOrder(
  report: TransactionReport,
  log: TransactionLog,
  budget: SearchBudget,
): TransactionReport {
  const unproven = without(report, () => true);
  if (report.levels.at(-1)?.verdict === "invalid") return unproven;
  const order = searchSerialOrder(log, budget);
  if (order.kind === "found")
    return { ...report, levels: report.levels.map(({ name }) => ({ name, verdict: "valid" })) };
  if (order.kind !== "none") return unproven;
  const names = createNames();
  const finding: TransactionFinding = {
    anomaly: "no-realtime-order",
    breaks: strictSerializable.name,
    isForbidden: report.expected === strictSerializable.name,
    summary: `no order of the transactions that had begun when ${names.nameOf(order.transaction)} ended explains all reads until then`,
    transactions: showTransactions(log, names, new Set(log.keyNames.keys())),
    cycles: [],
    notes: [],
  };
  return {
    ...report,
    levels: unproven.levels.with(unproven.levels.length - 1, {
      name: strictSerializable.name,
      verdict: "invalid",
    }),
    anomalies: { ...report.anomalies, [finding.anomaly]: 1 },
    findings: [...report.findings, finding],
  };
}

function withKnownOrders(
  report: TransactionReport,
  { evidence, levels, flaws, undecided }: JudgedTransactions,
): TransactionReport {
  // The write-order search covers only snapshot isolation and stronger levels, so weaker ones may remain
  // unproven.
  const hasOpenOrder = flaws.length + undecided.length > 0 || hasRivalWrites(evidence);
  const snapshots = isolationLevels.filter(
    ({ cycle }, index) => cycle === "G-nonadjacent-item" && levels[index]?.verdict === "valid",
  );
  return without(report, ({ cycle, order, forbids }) => {
    const isAtomicInOrder = cycle === "G1c" && order !== "none" && forbids.includes("fractured-read");
    const needsOrder = cycle === "G-single-item" || isAtomicInOrder;
    return needsOrder && hasOpenOrder && !snapshots.some((level) => level.order === order);
  });
}

function countAmbiguousReads({ log, writers, listOrders, previous }: Evidence): number {
  const initial = log.numbers.numberOf(log.initial);
  const firstAmbiguous = listOrders.map((order) => order?.writers.indexOf(SEVERAL) ?? -1);
  let count = 0;
  for (let part = 0; part < log.kinds.length; part++) {
    const [kind, key] = [at(log.kinds, part), at(log.keys, part)];
    if (kind === FOUND_LIST || kind === FOUND_OTHER_LIST) {
      const place = firstAmbiguous[key] as number;
      if (place !== -1 && place < foundList(log, part).length) count++;
    } else if (previous[part] !== -1) continue;
    else if (kind === FOUND_VALUE && writers.find(key, at(log.values, part)) === SEVERAL) count++;
    else if (kind === FOUND_NOTHING && writers.find(key, initial) !== NOBODY) count++;
  }
  return count;
}

/** Whether two transactions wrote the same register. */
function hasRivalWrites({ log, isCommitted, isIntermediate }: Evidence): boolean {
  const isWritten = new Uint8Array(log.keyNames.length);
  for (let part = 0; part < log.kinds.length; part++) {
    if (
      at(log.kinds, part) !== WRITE ||
      isIntermediate[part] === 1 ||
      isCommitted[at(log.owners, part)] === 0
    )
      continue;
    if (isWritten[at(log.keys, part)] === 1) return true;
    isWritten[at(log.keys, part)] = 1;
  }
  return false;
}
