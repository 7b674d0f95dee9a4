import { HistoryProblem } from "../formats/history-problem.ts";
import type { Disorder } from "../formats/remarks.ts";
import type { IsolationLevel } from "./isolation-levels.ts";
import { judgeTransactions } from "./judge-transactions.ts";
import { TransactionLog } from "./transaction-log.ts";

/**
 * Rejects a history of transactions whose verdict differs between line order and timestamp order.
 *
 * @throws HistoryProblem
 */
export function compareOrders(
  log: TransactionLog,
  expect: IsolationLevel,
  { line, laterLine }: Disorder,
): void {
  if (expect.order === "none") return;
  if (log.beginsUs.length < log.count) {
    throw new HistoryProblem(
      line,
      `line ${line} has an earlier timestamp than line ${laterLine}, and some lines have no time; --order lines leaves ` +
        "times aside",
    );
  }
  const timed = Object.assign(new TransactionLog(), log, { begins: log.beginsUs, ends: log.endsUs });
  const [byLines, byTimes] = [log, timed].map(
    (each) => judgeTransactions(each).levels.find(({ name }) => name === expect.name)?.verdict,
  );
  if (byLines === byTimes) return;
  throw new HistoryProblem(
    line,
    `line ${line} has an earlier timestamp than line ${laterLine}: in line order ${expect.name} is ${byLines}, ` +
      `in timestamp order ${byTimes}; say --order lines or --order times`,
  );
}
