import { byObject } from "../check-history.ts";
import { isAnswered } from "../find-kind.ts";
import { HistoryProblem } from "../formats/history-problem.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import type { Part } from "../formats/transaction-parts.ts";
import { canonicalText } from "../models/call.ts";
import { TransactionLog } from "../transactions/transaction-log.ts";
import { IN_THE_BEGINNING, initialList } from "./workload.ts";

/**
 * The limit on the number of reads multiplied by the number of values. Each read becomes a transaction with
 * one step per value, whether or not it returned that value.
 */
const PARTS_MAX = 50_000_000;

/**
 * Converts a history of values that are written one by one and read together into transactions, with one
 * write-once register per value. This exposes lost values, and reads that have a later value but lack an
 * earlier one (Jepsen's "causal reverse").
 *
 * Values that nobody wrote are assumed to have been there initially, except in a set, which starts empty or
 * with `initial`. If all operations have keys, each key has its own values.
 *
 * @param initial a list of the initial values
 * @throws HistoryProblem if there are too many reads and values
 */
export function logWrittenValues(
  operations: readonly RecordedOperation[],
  initial?: Data,
): { readonly log: TransactionLog; readonly notes: readonly string[] } {
  const log = new TransactionLog();
  const beginning = initialList(initial);
  const hasKeys = operations.every(({ key }) => key !== null);
  const objectOf = ({ key }: RecordedOperation): string | null => (hasKeys ? key : null);
  const objects = hasKeys ? byObject(operations) : new Map([[null, operations]]);
  const registerOf = (object: string | null, value: Data): Data =>
    objects.size > 1 ? [object, value] : value;
  const writtenTo = new Map<string | null, Map<string, Data>>();
  let partCount = 0;
  for (const [object, own] of objects) {
    const values = [...beginning, ...own.filter(({ f }) => f !== "read").map(({ input }) => input)];
    const written = new Map(values.map((value: Data) => [canonicalText(value), value]));
    writtenTo.set(object, written);
    const readCount = own.filter(isAnswered).length;
    partCount += readCount * written.size;
    if (partCount > PARTS_MAX) {
      throw new HistoryProblem(
        1,
        `${readCount} reads of ${written.size} values are too many to compare; --expect eventual checks a set of any size`,
      );
    }
    const parts = beginning.map((value): Part => ({
      f: "write",
      key: registerOf(object, value),
      value: true,
    }));
    if (parts.length > 0) log.add(IN_THE_BEGINNING, { group: null, parts });
  }
  const isSet = operations.some(({ f }) => f === "add" || f === "broadcast");
  const unwritten = new Set<string>();
  for (const operation of operations) {
    const { f, input, output, line } = operation;
    const object = objectOf(operation);
    const written = writtenTo.get(object) as Map<string, Data>;
    const parts: Part[] = [];
    if (f !== "read") parts.push({ f: "write", key: registerOf(object, input), value: true });
    else if (isAnswered(operation)) {
      if (!Array.isArray(output)) throw new HistoryProblem(line, "expected a read of a list");
      const found = new Set(output.map(canonicalText));
      if (isSet && found.size < output.length) {
        throw new HistoryProblem(
          line,
          "the read returned a duplicate element: leave out --expect to check the history as a set",
        );
      }
      for (const value of output.filter((each) => !written.has(canonicalText(each)))) {
        if (isSet) parts.push({ f: "read", key: registerOf(object, value), value: true });
        else unwritten.add(canonicalText(registerOf(object, value)));
      }
      for (const [text, value] of written) {
        parts.push({ f: "read", key: registerOf(object, value), value: found.has(text) ? true : null });
      }
    }
    log.add(operation, { group: null, parts });
  }
  const note = `values that were read and never written, which count as initial values and are not checked: ${unwritten.size}.`;
  return { log, notes: unwritten.size === 0 ? [] : [note] };
}
