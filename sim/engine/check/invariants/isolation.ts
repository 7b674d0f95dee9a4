import type { Data, History, Operation } from "../../contract/history.ts";
import type { Invariant, RunRecord, Violation } from "../../contract/invariant.ts";
import { HistoryProblem } from "../formats/history-problem.ts";
import { recordedRun } from "../formats/recorded-run.ts";
import { cycleSentences } from "../transactions/cycle-sentences.ts";
import type { IsolationLevel } from "../transactions/isolation-levels.ts";
import { type JudgedTransactions, judgeTransactions } from "../transactions/judge-transactions.ts";
import { transactionIn } from "../transactions/log-transactions.ts";
import { reportTransactions } from "../transactions/report-transactions.ts";
import { TransactionLog } from "../transactions/transaction-log.ts";
import type { TransactionFinding } from "../transactions/transaction-report.ts";
import { UndecidedError } from "./linearizable-by-model.ts";

/**
 * Creates one invariant per isolation level, for runs whose operations are transactions.
 *
 * @param initial the initial value of each register; null by default
 */
export function createIsolation(levels: readonly IsolationLevel[], initial: Data = null): Invariant[] {
  /** Memoizes the analysis of a run, which all the levels share. */
  const judgedRuns = new WeakMap<History, JudgedTransactions>();
  return levels.map((level) => ({
    name: level.name,
    summary: `Transactions keep ${level.name}.`,
    // An open transaction may still abort, so a violation in a prefix is final only if the level forbids
    // aborted reads (G1a).
    isPrefixClosed: level.forbids.includes("G1a"),
    check(run) {
      const { history } = run;
      const judged = judgedRuns.get(history) ?? judgeRun(run, initial);
      judgedRuns.set(history, judged);
      return violationsOf(judged, level, history);
    },
  }));
}

function judgeRun(run: RunRecord, initial: Data): JudgedTransactions {
  const log = new TransactionLog(initial);
  for (const operation of recordedRun(run).operations) {
    try {
      log.add(operation, transactionIn(operation));
    } catch (error) {
      if (!(error instanceof HistoryProblem)) throw error;
      throw new Error(`${run.history[operation.line - 1]?.id}: ${error.message}`, { cause: error });
    }
  }
  return judgeTransactions(log);
}

function violationsOf(judged: JudgedTransactions, level: IsolationLevel, history: History): Violation[] {
  if (judged.levels.find(({ name }) => name === level.name)?.verdict === "unknown") {
    throw new UndecidedError(`too many orders of writes to find out whether transactions keep ${level.name}`);
  }
  const { findings } = reportTransactions(judged, level, (line) => history[line - 1]?.id ?? "");
  const kinds = new Set<string>();
  return findings.flatMap((finding) => {
    // Report each kind of anomaly once. Further instances will show when the seed is run again after a fix.
    if (!finding.isForbidden || kinds.has(finding.anomaly)) return [];
    kinds.add(finding.anomaly);
    return violationOf(finding, level, history);
  });
}

function violationOf(
  { anomaly, summary, transactions, cycles, notes }: TransactionFinding,
  { name }: IsolationLevel,
  history: History,
): Violation {
  return {
    invariant: name,
    key: null,
    summary: `${anomaly}: ${summary}`,
    operations: transactions.map(({ line }) => history[line - 1] as Operation),
    notes: [
      ...cycles.flatMap((cycle) => [
        ...(cycle.condition === null ? [] : [`${cycle.condition}:`]),
        ...cycleSentences(cycle),
      ]),
      ...notes,
    ],
  };
}
