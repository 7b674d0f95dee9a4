import { isNumeric } from "../formats/exact-number.ts";
import { keyText } from "../formats/history-event.ts";
import { HistoryProblem } from "../formats/history-problem.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { canonicalText } from "../models/call.ts";
import { createScale, type Scale } from "./amounts.ts";
import { answerOf } from "./workload.ts";

export type Balances = Readonly<Record<string, Data>>;

export interface BankRead {
  readonly operation: RecordedOperation;
  readonly balances: Balances;
}

export interface BankTransfer {
  readonly operation: RecordedOperation;
  readonly from: string;
  readonly to: string;
  readonly amount: Data;
}

/** The operations of one bank, in call order. */
export interface Bank {
  readonly accounts: readonly string[];
  readonly initial: Balances | null;
  /**
   * The amounts whose sum is the total money in the bank. The balances in every read must add up to that sum.
   */
  readonly total: readonly Data[];
  readonly reads: readonly BankRead[];
  readonly transfers: readonly BankTransfer[];
  /** The names of other operations that may have taken effect. */
  readonly otherNames: readonly string[];
  readonly scale: Scale;
}

/**
 * @param given the initial balances, or their total; defaults to the total of the first read
 * @throws HistoryProblem
 */
export function readBank(operations: readonly RecordedOperation[], given: Data | undefined): Bank {
  const reads = operations
    .filter(
      (operation) => operation.f === "read" && operation.result === "ok" && answerOf(operation) !== null,
    )
    .map((operation) => {
      const balances = balancesOf(operation.output);
      if (balances !== null) return { operation, balances };
      throw new HistoryProblem(operation.line, "expected a read of balances, as in {0 60, 1 40}");
    });
  const transfers = operations.filter(({ f }) => f === "transfer").map(transferOf);
  const initial = balancesOf(given ?? null);
  const beginning = initial ?? reads[0]?.balances ?? {};
  const total = initial === null && (given ?? null) !== null ? [given as Data] : Object.values(beginning);
  if ((given ?? null) !== null && !total.every(isNumeric)) {
    const got = canonicalText(given as Data);
    throw new HistoryProblem(1, `--initial: expected a total, or balances as in {0 60, 1 40}, got ${got}`);
  }
  const others = operations.filter(({ f, result }) => f !== "read" && f !== "transfer" && result !== "fail");
  const amounts = [
    total,
    transfers.map(({ amount }) => amount),
    ...reads.map(({ balances }) => Object.values(balances)),
  ];
  return {
    accounts: Object.keys(beginning),
    initial,
    total: total.filter(isNumeric),
    reads,
    transfers,
    otherNames: [...new Set(others.map(({ f }) => f))],
    scale: createScale(amounts.flat()),
  };
}

/** Parses balances from a map, or from a list indexed by account, as early Jepsen tests wrote them. */
function balancesOf(value: Data): Balances | null {
  if (typeof value !== "object" || value === null) return null;
  if (!Array.isArray(value)) return value as Balances;
  return value.every((each) => each === null || isNumeric(each)) ? Object.fromEntries(value.entries()) : null;
}

function transferOf(operation: RecordedOperation): BankTransfer {
  const { input, output, line } = operation;
  if (output === false) {
    throw new HistoryProblem(
      line,
      "the transfer returned false: if it did not happen, its type is :fail, not :ok",
    );
  }
  // Prefer the output, because a client may choose the amount only after it has seen the balance.
  for (const value of [output, input]) {
    const { from = null, to = null, amount = null } = balancesOf(value) ?? {};
    if (from !== null && to !== null && isNumeric(amount)) {
      return { operation, from: keyText(from), to: keyText(to), amount };
    }
  }
  throw new HistoryProblem(
    line,
    `expected a transfer as in {:from 0, :to 1, :amount 5}, got ${canonicalText(input)}`,
  );
}
