import type { Outcome } from "../../engine/run/outcome.ts";
import { barOf, lowerEndOf } from "./histogram.ts";

/**
 * How much there was of something in many runs: the sum of all runs' bars, and that of their squares. A bar is about the
 * logarithm of an amount, so a few extreme runs do not decide. All numbers are whole, so merging is exact.
 */
export type AmountTally = readonly [name: string, sum: number, squares: number];

const BARS_PER_OCTAVE = 8;

/** The amounts of one run. What did not occur has no entry, and counts as zero. */
export function tallyAmounts({ behaviour, record, statistics }: Outcome): readonly AmountTally[] {
  const { network, operations, eventCount, disk } = statistics;
  const answered = record.history.filter(({ result }) => result === "ok");
  const totalUs = answered.reduce((sum, { callUs, returnUs }) => sum + returnUs - callUs, 0);
  const held = record.machines.reduce((sum, { replicas }) => sum + replicas.length, 0);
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
  if (a.length === 0) return b;
  if (b.length === 0) return a;
  const merged = new Map(a.map((each) => [each[0], each]));
  for (const each of b) {
    const [name, sum, squares] = each;
    const other = merged.get(name);
    merged.set(name, other === undefined ? each : [name, other[1] + sum, other[2] + squares]);
  }
  return [...merged.values()].sort(([x], [y]) => (x < y ? -1 : 1));
}

/** The amount of a typical run, from the mean of all bars. */
export function typicalAmount(meanBar: number): number {
  const bar = Math.floor(meanBar);
  const from = lowerEndOf(bar, BARS_PER_OCTAVE);
  return from + (meanBar - bar) * (lowerEndOf(bar + 1, BARS_PER_OCTAVE) - from);
}
