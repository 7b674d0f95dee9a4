import { keyText } from "./history-event.ts";
import { HistoryProblem } from "./history-problem.ts";
import type { Data, RecordedOperation } from "./recorded-history.ts";
import { isTransaction } from "./transaction-parts.ts";

/**
 * Where the keys are in a history that has no key field:
 * - `pairs`: each value is a [key, value] pair, as `jepsen.independent` writes them;
 * - `none`: all operations are on one object;
 * - `either`: each value is a pair, but its first element may or may not be a key;
 * - `hardly`: like `either`, but reads are called without a key, so the pairs are probably plain values.
 */
export type KeysIn = "pairs" | "none" | "either" | "hardly";

/** Determines `KeysIn` from a stream of operations. */
export interface KeyNotes {
  note(operation: RecordedOperation): void;
  keysIn(): KeysIn;
}

/**
 * In a keyed history, an operation without an argument (a read or a dequeue) is called with a key and nil, so
 * `[1 nil]` is a sure sign of keys. Also, each response then has the same key as its call.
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
      // The argument of a compare-and-set is a pair, [old, new], even in a history without keys. So it
      // suggests a key only if it has the form [key, [old, new]] and its first element is not a pair.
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

/** The possible [key, value] pair of an operation: its input, or its output if it has no input. */
function pairOf({ input, output }: RecordedOperation): readonly [Data, Data] | null {
  const value = input ?? output;
  return isPair(value) ? value : null;
}

/** The key from an operation's [key, value] pair, or null if its value is not a pair. */
export function keyInValues(operation: RecordedOperation): string | null {
  const pair = pairOf(operation);
  return pair === null ? null : keyText(pair[0]);
}

/**
 * Moves the key out of an operation's [key, value] pairs and into its `key` field.
 *
 * @throws HistoryProblem if the operation's value is not a pair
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

export function isCompareAndSet(f: string): boolean {
  return f === "cas" || f === "compare-and-set";
}

export function isPair(value: Data): value is readonly [Data, Data] {
  return Array.isArray(value) && value.length === 2;
}
