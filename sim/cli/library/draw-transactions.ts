import type { Draw } from "../../engine/kernel/draw.ts";

/**
 * A read or a write in Jepsen's notation. In an operation's output, a read's null is replaced by the value
 * that it found.
 */
export type TransactionPart = readonly ["r", string, null] | readonly ["append" | "w", string, string];

export interface TransactionChoice {
  /** The keys to read and write. With few keys, transactions conflict more often. */
  readonly keys: readonly string[];
  /** The maximum number of reads and writes in one transaction. Default: 4. */
  readonly lengthMax?: number;
  /** The kind of write. `append` adds to lists, which reveals the most anomalies. `w` replaces values. */
  readonly writes?: "append" | "w";
}

/**
 * Generates a random transaction as an operation's `input`. On average, half of its parts are reads. Each
 * written value is unique and identifies its writer: the operation `c1#7` writes `c1:7`.
 */
export function drawTransactions({
  keys,
  lengthMax = 4,
  writes = "append",
}: TransactionChoice): (draw: Draw, operation: string) => TransactionPart[] {
  if (keys.length === 0) throw new RangeError("drawTransactions: keys: expected at least one key");
  if (!Number.isSafeInteger(lengthMax) || lengthMax < 1) {
    throw new RangeError(`drawTransactions: lengthMax: expected a whole number from 1, got ${lengthMax}`);
  }
  return (draw, operation) => {
    const value = operation.replace("#", ":");
    const written = new Map<string, number>();
    return Array.from({ length: draw.int("length", 1, lengthMax) }, (_, place): TransactionPart => {
      const part = draw.at(place);
      const key = part.pick("key", keys);
      if (part.uniform("read") < 0.5) return ["r", key, null];
      const count = (written.get(key) ?? 0) + 1;
      written.set(key, count);
      return [writes, key, count === 1 ? value : `${value}.${count}`];
    });
  };
}
