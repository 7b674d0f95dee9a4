import { keyText } from "./history-event.ts";
import { HistoryProblem } from "./history-problem.ts";
import type { Data, RecordedOperation } from "./recorded-history.ts";
import { isTransaction } from "./transaction-parts.ts";

/**
 * Where the keys of a history are, which has no names for them:
 * - `pairs`: each value is a pair of key and value, as `jepsen.independent` makes them;
 * - `none`: all operations are about one thing;
 * - `either`: each value is a pair, and nothing says of what;
 * - `hardly`: the same, but reads are called without a key, so that values are likely to be pairs.
 */
export type KeysIn = "pairs" | "none" | "either" | "hardly";

/** Finds out where the keys are, from operations that come one by one. */
export interface KeyNotes {
  note(operation: RecordedOperation): void;
  keysIn(): KeysIn;
}

/**
 * What is called without a value, a read or a dequeue, is called with a key and nil where there are keys: nothing else
 * writes `[1 nil]` in every such place. And where there are keys, each answer has that of its call.
 */
export function createKeyNotes(): KeyNotes {
  let isPossible = true;
  let isCertain = false;
  let isLikely = true;
  let hasPairedCalls = false;
  let hasBareCalls = false;
  return {
    note(operation) {
      if (!isPossible) return;
      const { f, key, input, output } = operation;
      const pair = pairOf(operation);
      if (key !== null || pair === null || isTransaction(pair)) {
        isPossible = false;
        return;
      }
      if (input === null) {
        hasBareCalls = true;
        return;
      }
      hasPairedCalls = true;
      const [ownKey, value] = pair;
      const isSwap = isCompareAndSet(f);
      if (value === null && !isSwap) isCertain = true;
      // A compare-and-set has a pair for its value anyway, and perhaps of two pairs.
      if (isSwap && (!isPair(value) || isPair(ownKey))) isLikely = false;
      if (output !== null && !(isPair(output) && keyText(output[0]) === keyText(ownKey))) isLikely = false;
    },
    keysIn() {
      if (!isPossible || !hasPairedCalls) return "none";
      if (hasBareCalls) return isLikely ? "hardly" : "none";
      return isCertain ? "pairs" : isLikely ? "either" : "none";
    },
  };
}

export function keysOf(operations: readonly RecordedOperation[]): KeysIn {
  const notes = createKeyNotes();
  for (const operation of operations) notes.note(operation);
  return notes.keysIn();
}

/** A pair of key and value, if there are keys: that of the call, or of the answer to a call without a value. */
function pairOf({ input, output }: RecordedOperation): readonly [Data, Data] | null {
  const value = input ?? output;
  return isPair(value) ? value : null;
}

/** The key that an operation has in its values, if there are keys; null when it has none. */
export function keyInValues(operation: RecordedOperation): string | null {
  const pair = pairOf(operation);
  return pair === null ? null : keyText(pair[0]);
}

/**
 * An operation whose values are pairs of key and value, with that key.
 *
 * @throws HistoryProblem when they are not
 */
export function keyedOperation(operation: RecordedOperation): RecordedOperation {
  const { input, output, line, f } = operation;
  const key = keyInValues(operation);
  if (key === null) {
    throw new HistoryProblem(
      line,
      `the ${f} is not called with a pair of key and value, but with ${JSON.stringify(input)}`,
    );
  }
  return {
    ...operation,
    key,
    input: isPair(input) ? input[1] : null,
    output: isPair(output) ? output[1] : output,
  };
}

/** Whether an operation has a pair for its value anyway: what it expects, and what it writes. */
export function isCompareAndSet(f: string): boolean {
  return f === "cas" || f === "compare-and-set";
}

export function isPair(value: Data): value is readonly [Data, Data] {
  return Array.isArray(value) && value.length === 2;
}
