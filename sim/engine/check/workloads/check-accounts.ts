import { byObject } from "../check-history.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import type { SearchBudget } from "../model-search/decide.ts";
import { type IsolationLevel, isolationLevels } from "../transactions/isolation-levels.ts";
import type { LevelVerdict, TransactionFinding } from "../transactions/transaction-report.ts";
import { type BankFlaw, findReadFlaw, findUncommittedBalances } from "./bank-balances.ts";
import { type BankOrder, orderBank } from "./bank-order.ts";
import { type Bank, readBank } from "./read-bank.ts";
import { createFindings, type Findings, FINDINGS_MAX, showOperations } from "./workload.ts";

export interface BankOptions extends SearchBudget {
  /** The initial balances, or their total. Defaults to the total of the first read. */
  readonly initial?: Data | undefined;
  readonly allowsOverdraft?: boolean | undefined;
}

const NO_READ = "no read of the balances succeeded";
const TOTAL_NOTE =
  "the expected total comes from the first read; set it with --initial, as in --initial 100.";
const ACCOUNTS_SHOWN_MAX = 12;

/**
 * Checks Jepsen's bank workload: transfers between accounts, and reads of all balances. A level is valid only
 * if an order of the operations was found that proves it. Each key is a separate bank.
 *
 * @param expected `totals` to check only what Jepsen's checker does
 * @throws HistoryProblem
 */
export function checkAccounts(
  operations: readonly RecordedOperation[],
  expected: IsolationLevel | "totals",
  options: BankOptions,
): ReturnType<Findings["report"]> {
  const banks = Array.from(byObject(operations).values(), (own) => readBank(own, options.initial));
  const otherNames = [...new Set(banks.flatMap((bank) => bank.otherNames))];
  const allowsNegative = options.allowsOverdraft === true;
  const checks = `every read has all accounts${allowsNegative ? "" : ", no negative balance"} and the same total`;
  const readFlaws = banks.map((bank) =>
    bank.reads.flatMap((read) => findReadFlaw(read, bank, allowsNegative) ?? []),
  );
  const notes = [
    ...(options.initial === undefined ? [TOTAL_NOTE] : []),
    ...(otherNames.length === 0 ? [] : [`operations that are not checked: ${otherNames.join(", ")}.`]),
  ];
  if (expected === "totals") {
    const findings = createFindings({ verdict: "balanced", noun: "the bank's invariant", checks }, didOf);
    for (const { anomaly, summary, shown } of readFlaws.flat()) findings.forbid(anomaly, summary, shown);
    if (banks.some(({ reads }) => reads.length === 0)) findings.leaveUndecided(NO_READ);
    return { transactions: findings.report().transactions, notes };
  }

  const judged = banks.map((bank, index) => judgeBank(bank, readFlaws[index] ?? [], expected, options));
  const flaws = judged.flatMap((each) => each.flaws);
  const rules = [...new Map(flaws.map(({ anomaly, breaks }) => [anomaly, breaks])).values()];
  const levels = isolationLevels.map((level): LevelVerdict => {
    if (rules.some((breaks) => breaks(level))) return { name: level.name, verdict: "invalid" };
    return { name: level.name, verdict: judged.every(({ keeps }) => keeps(level)) ? "valid" : "unknown" };
  });
  const anomalies: Record<string, number> = {};
  const findings: TransactionFinding[] = [];
  for (const flaw of flaws) {
    const count = (anomalies[flaw.anomaly] = (anomalies[flaw.anomaly] ?? 0) + 1);
    if (count <= FINDINGS_MAX) findings.push(findingOf(flaw, expected));
  }
  const open = findings.some(({ isForbidden }) => isForbidden)
    ? undefined
    : judged.find(({ keeps }) => !keeps(expected));
  const hint =
    open === undefined || open.undecided === NO_READ
      ? []
      : ["--expect totals checks only what Jepsen's bank checker does."];
  return {
    transactions: {
      expected: expected.name,
      checks: `${checks}; one order of the transfers that did not fail explains all reads`,
      ...(open !== undefined && { undecided: open.undecided }),
      levels,
      anomalies,
      findings,
    },
    notes: [...notes, ...hint],
  };
}

function judgeBank(
  bank: Bank,
  readFlaws: readonly BankFlaw[],
  expected: IsolationLevel,
  budget: SearchBudget,
): BankOrder {
  const unordered = (flaws: readonly BankFlaw[], undecided: string): BankOrder => ({
    keeps: () => false,
    flaws,
    undecided,
  });
  if (bank.reads.length === 0) return unordered([], NO_READ);
  // The recorded transfers may be incomplete, because some published histories contain only the reads, or
  // move money with other operations.
  const mayBeIncomplete = bank.otherNames.length > 0 || bank.transfers.length === 0;
  const flaws = [...(mayBeIncomplete ? [] : findUncommittedBalances(bank)), ...readFlaws];
  if (flaws.length > 0)
    return unordered(flaws, "this level permits the anomalies that were found, and they may hide others");
  const order = orderBank(bank, expected, budget);
  if (!mayBeIncomplete || order.flaws.length === 0) return order;
  return {
    ...order,
    flaws: [],
    undecided:
      "the transfers do not explain the reads, but the history may lack some operations that moved money",
  };
}

function findingOf(
  { anomaly, summary, shown, breaks }: BankFlaw,
  expected: IsolationLevel,
): TransactionFinding {
  return {
    anomaly,
    summary,
    breaks: isolationLevels.find(breaks)?.name ?? "",
    isForbidden: breaks(expected),
    transactions: showOperations(shown, didOf),
    cycles: [],
    notes: [],
  };
}

function didOf(operation: RecordedOperation): string {
  const { reads, transfers } = readBank([operation], undefined);
  const [transfer] = transfers;
  if (transfer !== undefined)
    return `transfer ${transfer.amount as number} from ${transfer.from} to ${transfer.to}`;
  const balances = Object.entries(reads[0]?.balances ?? {});
  const shown = balances
    .slice(0, ACCOUNTS_SHOWN_MAX)
    .map(([account, balance]) => `${account} = ${JSON.stringify(balance)}`);
  return `read ${shown.join(", ")}${balances.length > shown.length ? ", ..." : ""}`;
}
