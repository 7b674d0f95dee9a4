import { mergeByKey, sumOf } from "../../engine/kernel/collections.ts";
import type { Outcome } from "../../engine/run/outcome.ts";
import { barOf, lowerEndOf } from "./histogram.ts";

/**
 * The total of one quantity, such as bytes sent, over many runs: the sum of the runs' histogram bucket
 * indices, and the sum of their squares. The buckets are logarithmic, so a few extreme runs do not dominate.
 * All values are integers, so merging is exact.
 */
export type AmountTally = readonly [name: string, sum: number, squares: number];

const BARS_PER_OCTAVE = 8;

/** Tallies the quantities of one run. A quantity that is zero gets no entry. */
export function tallyAmounts({ behaviour, record, statistics }: Outcome): readonly AmountTally[] {
  const { network, operations, eventCount, disk } = statistics;
  const answered = record.history.filter(({ result }) => result === "ok");
  const totalUs = answered.reduce((sum, { callUs, returnUs }) => sum + returnUs - callUs, 0);
  const held = sumOf(record.machines, ({ replicas }) => replicas.length);
  const amounts: (readonly [name: string, amount: number])[] = [
    ...behaviour.counts,
    ["total/bytes on disk", disk.bytesWritten],
    ["total/bytes sent", network.bytes],
    ["total/events", eventCount],
    ["total/failed operations", operations.fail + operations.indeterminate],
    ["total/microseconds for an operation", Math.round(totalUs / Math.max(1, answered.length))],
    ["total/records at the end", held],
  ];
  return amounts
    .filter(([, amount]) => amount > 0)
    .map(([name, amount]) => {
      const bar = barOf(amount, BARS_PER_OCTAVE);
      return [name, bar, bar * bar];
    });
}

export function mergeAmounts(a: readonly AmountTally[], b: readonly AmountTally[]): readonly AmountTally[] {
  const add = (x: AmountTally, y: AmountTally): AmountTally => [x[0], x[1] + y[1], x[2] + y[2]];
  return mergeByKey(a, b, ([name]) => name, add);
}

/** Converts a mean bucket index back to the quantity of a typical run. */
export function typicalAmount(meanBar: number): number {
  const bar = Math.floor(meanBar);
  const from = lowerEndOf(bar, BARS_PER_OCTAVE);
  return from + (meanBar - bar) * (lowerEndOf(bar + 1, BARS_PER_OCTAVE) - from);
}
