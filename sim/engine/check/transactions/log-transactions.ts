import { HistoryProblem } from "../formats/history-problem.ts";
import type { HistoryItem } from "../formats/jsonl-history.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { type Part, transactionOf, type TransactionValue } from "../formats/transaction-parts.ts";
import { canonicalText } from "../models/call.ts";
import { at } from "./columns.ts";
import { valueOf } from "./found.ts";
import { TransactionLog, FOUND_VALUE } from "./transaction-log.ts";
import { isWrite } from "./writers.ts";

const NOTHING: TransactionValue = { group: null, parts: [] };

/**
 * Builds a transaction log from a stream of operations.
 *
 * @param initial the initial value of each register
 * @throws HistoryProblem if an operation is not a transaction
 */
export async function logTransactions(
  items: AsyncIterable<HistoryItem>,
  initial?: Data,
): Promise<TransactionLog> {
  const log = new TransactionLog(initial);
  for await (const item of items) if (!("clockSkewMs" in item)) log.add(item, transactionIn(item));
  if (!log.hasPart(isWrite)) addUnseenWriters(log);
  return log;
}

/**
 * Extracts the reads and writes of an operation.
 *
 * @throws HistoryProblem if the operation is not a transaction
 */
export function transactionIn({ f, line, input, output, result }: RecordedOperation): TransactionValue {
  // A client that lost its connection may return no value, so fall back to the input.
  const value = result === "ok" ? (output ?? input) : input;
  const transaction = value === null ? NOTHING : transactionOf(value);
  // In the input, a read of nil is only a placeholder for the result, so drop it.
  if (transaction !== null && result === "ok" && output === null)
    return {
      ...transaction,
      parts: transaction.parts.filter((part) => part.f !== "read" || part.value !== null),
    };
  if (transaction !== null) return transaction;
  throw new HistoryProblem(
    line,
    `the ${f} is not a transaction, but other operations are: expected reads and writes, as in [[:r 5 nil] [:append 6 1]], got ` +
      JSON.stringify(value).slice(0, VALUE_LENGTH_MAX),
  );
}

/**
 * Adds an indeterminate writer for each value that was read, for histories that were published without their
 * writes.
 */
function addUnseenWriters(log: TransactionLog): void {
  const { kinds, keys, keyNames, lists } = log;
  const found = new Map<string, Part>();
  const note = (f: Part["f"], key: Data, value: Data): void => {
    found.set(canonicalText([key, value]), { f, key, value });
  };
  for (let part = 0; part < kinds.length; part++) {
    if (at(kinds, part) === FOUND_VALUE) note("write", keyNames[at(keys, part)] as Data, valueOf(log, part));
  }
  for (const [key, list] of lists.entries()) {
    for (const value of list?.data.subarray(0, list.length) ?? []) {
      note("append", keyNames[key] as Data, log.numbers.valueOf(value));
    }
  }
  const unseen = { line: 0, process: "not recorded", callAt: -1, returnAt: Number.POSITIVE_INFINITY };
  for (const part of found.values())
    log.add({ ...unseen, result: "indeterminate" }, { group: null, parts: [part] });
}

const VALUE_LENGTH_MAX = 60;
