import type { ResultKind } from "../../contract/history.ts";
import { HistoryProblem } from "../formats/history-problem.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { type Column, createColumn, at, push } from "./columns.ts";
import { ValueNumbers } from "./numbers-of.ts";
import type { TransactionValue } from "../formats/transaction-parts.ts";

/**
 * This and the following constants are the kinds of "part", which is a single read or write in a transaction.
 */
export const APPEND = 0;
export const WRITE = 1;
/** A read of the initial state: no value, an empty list, or the initial value of a register. */
export const FOUND_NOTHING = 2;
/** A read of a single value. */
export const FOUND_VALUE = 3;
/**
 * A read of a prefix of the key's longest list. The value recorded for this read is the length of the prefix.
 */
export const FOUND_LIST = 4;
/**
 * A read of a list that is not a prefix of the key's longest list. The value recorded for this read is an
 * index into `otherLists`.
 */
export const FOUND_OTHER_LIST = 5;

/**
 * Stores transactions in columns, so that a million take only a few hundred megabytes. Transactions, their
 * parts (reads and writes), keys and values are all numbered. Nearly every list read is a prefix of its key's
 * longest list, so only its length is stored.
 */
export class TransactionLog {
  readonly results: ResultKind[] = [];
  readonly clients: number[] = [];
  /**
   * The start and end position of each transaction. One precedes another if it ends before the other begins.
   */
  readonly begins: number[] = [];
  readonly ends: number[] = [];
  /** The start and end times in microseconds. They are complete only if every transaction has timestamps. */
  readonly beginsUs: number[] = [];
  readonly endsUs: number[] = [];
  readonly lines: number[] = [];
  readonly clientNames: string[] = [];
  /** The parts of transaction t have the indexes `partsFrom[t]` to `partsFrom[t + 1] - 1`. */
  readonly partsFrom = createColumn();
  readonly kinds = createColumn();
  readonly keys = createColumn();
  readonly values = createColumn();
  readonly owners = createColumn();
  readonly keyNames: Data[] = [];
  /** The longest list read from each key, not counting reads that contradict earlier ones. */
  readonly lists: (Column | undefined)[] = [];
  readonly otherLists: Int32Array[] = [];
  readonly otherListKeys: number[] = [];
  readonly numbers = new ValueNumbers();
  readonly initial: Data;
  private readonly initialNumber: number;
  private readonly clientNumbers = new Map<string, number>();
  private readonly keyNumbers = new Map<Data, number>();

  constructor(initial: Data = null) {
    this.initial = initial;
    this.initialNumber = this.numbers.numberOf(initial);
    push(this.partsFrom, 0);
  }

  get count(): number {
    return this.results.length;
  }

  /** Whether any read or write is of a kind that passes the test. */
  hasPart(isWanted: (kind: number) => boolean): boolean {
    return this.kinds.data.subarray(0, this.kinds.length).some(isWanted);
  }

  private keyNumber(key: Data): number {
    const { keyNumbers, keyNames, lists } = this;
    const name = typeof key === "object" && key !== null ? JSON.stringify(key) : key;
    const known = keyNumbers.get(name);
    if (known !== undefined) return known;
    keyNumbers.set(name, keyNames.length);
    lists.push(undefined);
    return keyNames.push(key) - 1;
  }

  private clientNumber(name: string): number {
    const { clientNumbers, clientNames } = this;
    const known = clientNumbers.get(name);
    if (known !== undefined) return known;
    clientNumbers.set(name, clientNames.length);
    return clientNames.push(name) - 1;
  }

  private addPart(kind: number, key: number, value: number): void {
    push(this.kinds, kind);
    push(this.keys, key);
    push(this.values, value);
    push(this.owners, this.results.length - 1);
  }

  private addList(key: number, list: readonly Data[]): void {
    const { lists, numbers, otherListKeys, otherLists } = this;
    if (list.length === 0) return this.addPart(FOUND_NOTHING, key, 0);
    const longest = (lists[key] ??= createColumn(8));
    const { length } = longest;
    for (let place = 0; place < list.length; place++) {
      const value = numbers.numberOf(list[place] as Data);
      if (place >= length) push(longest, value);
      else if (at(longest, place) !== value) {
        const other = Int32Array.from(list, (each) => numbers.numberOf(each));
        otherListKeys.push(key);
        return this.addPart(FOUND_OTHER_LIST, key, otherLists.push(other) - 1);
      }
    }
    this.addPart(FOUND_LIST, key, list.length);
  }

  private addValue(key: number, value: number): void {
    if (value === this.initialNumber) this.addPart(FOUND_NOTHING, key, 0);
    else this.addPart(FOUND_VALUE, key, value);
  }

  add(
    operation: Omit<RecordedOperation, "f" | "key" | "input" | "output">,
    { group, parts }: TransactionValue,
  ): void {
    const { results, clients, begins, ends, beginsUs, endsUs, lines, initial, numbers, partsFrom, kinds } =
      this;
    const { result, process, callAt, returnAt, callUs, returnUs, line } = operation;
    const isByTime = operation.callAt === operation.returnAt && callUs !== undefined;
    results.push(result);
    clients.push(this.clientNumber(group === null ? process : `${process} on ${JSON.stringify(group)}`));
    begins.push(isByTime ? callUs : callAt);
    ends.push(
      result === "indeterminate"
        ? Number.POSITIVE_INFINITY
        : isByTime
          ? (returnUs ?? Number.POSITIVE_INFINITY)
          : returnAt,
    );
    // Stop recording times once a transaction has none, since incomplete times are useless.
    if (callUs !== undefined && beginsUs.length === results.length - 1) {
      beginsUs.push(callUs);
      endsUs.push(
        result === "indeterminate" ? Number.POSITIVE_INFINITY : (returnUs ?? Number.POSITIVE_INFINITY),
      );
    }
    lines.push(line);
    for (const { f, key: name, value } of parts) {
      const key = this.keyNumber(group === null ? name : [group, name]);
      if (f !== "read") {
        if (value === undefined) throw new HistoryProblem(line, `the ${f} has no value`);
        if (f === "write" && Array.isArray(value)) throw new HistoryProblem(line, WHOLE_LIST);
        if (f === "append" && initial !== null) throw new HistoryProblem(line, INITIAL_LIST);
        this.addPart(f === "append" ? APPEND : WRITE, key, numbers.numberOf(value));
      } else if (result === "ok" && value !== undefined) {
        // Reads are recorded only for successful transactions.
        if (Array.isArray(value)) this.addList(key, value);
        else this.addValue(key, numbers.numberOf(value));
      }
    }
    push(partsFrom, kinds.length);
  }
}

const WHOLE_LIST =
  "a transaction writes a whole list: cache-sim judges lists that values are appended to, and registers with any other " +
  "value; write the list as a text";
const INITIAL_LIST =
  "a transaction appends to a list, and lists are empty in the beginning: leave out --initial, which is for registers";
