import { byObject } from "../check-history.ts";
import { isAnswered } from "../find-kind.ts";
import { HistoryProblem } from "../formats/history-problem.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { type IsolationLevel, isolationLevels } from "../transactions/isolation-levels.ts";
import type { TransactionFinding, TransactionReport } from "../transactions/transaction-report.ts";

type Balances = Readonly<Record<string, Data>>;

const FINDINGS_MAX = 3;
const ACCOUNTS_SHOWN_MAX = 12;

/**
 * Whether the balances of accounts add up in each read, as Jepsen's test of a bank has it: transfers move money and
 * neither make nor lose any. A read that saw half of a transfer has another total. Each key is a bank of its own.
 *
 * @param initial the balances in the beginning, or their total; the total of the first read without it
 */
export function checkAccounts(
  operations: readonly RecordedOperation[],
  expected: IsolationLevel,
  initial: Data | undefined,
): TransactionReport {
  const reads = operations.filter((operation) => operation.f === "read" && isAnswered(operation));
  const counts = new Map<string, number>();
  const findings: TransactionFinding[] = [];
  for (const own of byObject(reads).values()) {
    const first = own[0]?.output ?? null;
    const beginning = initial ?? first;
    const total = sumOf(typeof beginning === "number" ? { all: beginning } : beginning);
    const accounts = Object.keys(balancesOf(beginning) ?? balancesOf(first) ?? {});
    for (const read of own) {
      const flaw = flawOf(read, accounts, total);
      if (flaw === null) continue;
      const count = (counts.get(flaw.anomaly) ?? 0) + 1;
      counts.set(flaw.anomaly, count);
      if (count <= FINDINGS_MAX) findings.push(findingOf(read, flaw, expected));
    }
  }
  return {
    expected: expected.name,
    levels: isolationLevels.map((level) => ({
      name: level.name,
      verdict: counts.size === 0 ? "valid" : isAtomic(level) ? "invalid" : "unknown",
    })),
    anomalies: Object.fromEntries(counts),
    findings,
  };
}

/** Who sees half of a transaction is not isolated as any of these levels has it. */
function isAtomic({ forbids }: IsolationLevel): boolean {
  return forbids.includes("internal");
}

interface Flaw {
  readonly anomaly: "wrong-total" | "missing-balance" | "unexpected-account";
  readonly summary: string;
}

function flawOf({ output, line }: RecordedOperation, accounts: readonly string[], total: Sum): Flaw | null {
  const balances = balancesOf(output);
  if (balances === null) throw new HistoryProblem(line, "expected a read of balances, as in {0 60, 1 40}");
  const stranger = Object.keys(balances).find((account) => !accounts.includes(account));
  if (stranger !== undefined) {
    return {
      anomaly: "unexpected-account",
      summary: `T1 found the account ${stranger}, which there was not before`,
    };
  }
  const missing = accounts.find((account) => typeof balances[account] !== "number");
  if (missing !== undefined)
    return { anomaly: "missing-balance", summary: `T1 found no balance of account ${missing}` };
  const sum = sumOf(balances);
  if (Math.abs(sum.amount - total.amount) <= sum.rounding + total.rounding) return null;
  return {
    anomaly: "wrong-total",
    summary: `the balances that T1 read add up to ${sum.amount}, not to ${total.amount}`,
  };
}

function findingOf(
  { line, process, output }: RecordedOperation,
  flaw: Flaw,
  expected: IsolationLevel,
): TransactionFinding {
  const balances = Object.entries(balancesOf(output) ?? {});
  const shown = balances
    .slice(0, ACCOUNTS_SHOWN_MAX)
    .map(([account, balance]) => `${account} = ${JSON.stringify(balance)}`);
  const did = `read ${shown.join(", ")}${balances.length > shown.length ? ", ..." : ""}`;
  return {
    ...flaw,
    breaks: isolationLevels.find(isAtomic)?.name ?? "",
    isForbidden: isAtomic(expected),
    transactions: [{ name: "T1", line, process, result: "ok", did }],
    cycles: [],
    notes: [],
  };
}

function balancesOf(value: Data): Balances | null {
  return typeof value === "object" && value !== null && !Array.isArray(value) ? (value as Balances) : null;
}

interface Sum {
  readonly amount: number;
  /** How far floating-point numbers may have put it off: 0.1 + 0.2 is not 0.3. Whole numbers are exact. */
  readonly rounding: number;
}

function sumOf(value: Data): Sum {
  const balances = Object.values(balancesOf(value) ?? {}).filter((balance) => typeof balance === "number");
  const size = balances.reduce((sum, balance) => sum + Math.abs(balance), 0);
  return {
    amount: balances.reduce((sum, balance) => sum + balance, 0),
    rounding: balances.every(Number.isInteger) ? 0 : Number.EPSILON * balances.length * size,
  };
}
