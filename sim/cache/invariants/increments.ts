import { countingCalls } from "../../engine/check/decisive-reads.ts";
import { compareByTime } from "../../engine/check/certificate.ts";
import type { Operation } from "../../engine/contract/history.ts";
import { defineInvariant, type Counterexample } from "../../engine/check/counterexample.ts";
import { groupBy } from "../../engine/kernel/collections.ts";

/**
 * Each increment counts once: no two return the same sum, one that begins after another has ended returns a higher one, and no
 * sum is greater than the number of increments that had begun.
 *
 * One violation for each key: the first wrong sum.
 */
export const increments = defineInvariant({
  name: "increments",
  evidence: countingCalls("increment"),
  summary: "Every increment of a number counts exactly once.",
  isUnconditional: true,
  isPrefixClosed: true,
  check({ history }) {
    const byKey = groupBy(history, ({ f, key }) => (f === "increment" ? key : null));
    return [...byKey.values()].flatMap((operations) => judge(operations) ?? []);
  },
});

function judge(operations: readonly Operation[]): Counterexample | null {
  const counted = operations.filter(({ result }) => result === "ok");
  for (const [index, later] of counted.entries()) {
    const sum = Number(later.output);
    const begun = operations.filter(({ callUs }) => callUs <= later.returnUs);
    if (sum > begun.length) {
      const summary = `${later.id} counted to ${sum}, though only ${begun.length} increments had begun`;
      return { key: later.key, summary, operations: begun.sort(compareByTime) };
    }
    const earlier = counted
      .slice(0, index)
      .find(
        (other) =>
          Number(other.output) === sum || (other.returnUs < later.callUs && Number(other.output) > sum),
      );
    if (earlier === undefined) continue;
    const summary = `${later.id} counted to ${sum}, and ${earlier.id} had counted to ${Number(earlier.output)}`;
    return { key: later.key, summary, operations: [earlier, later].sort(compareByTime) };
  }
  return null;
}
