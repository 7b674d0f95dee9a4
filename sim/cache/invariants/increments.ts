import { compareByTime } from "../../engine/check/certificate.ts";
import type { Operation } from "../../engine/contract/history.ts";
import type { Invariant, Violation } from "../../engine/contract/invariant.ts";

/**
 * Each increment counts once: no two return the same sum, one that begins after another has ended returns a higher one, and no
 * sum is greater than the number of increments that had begun.
 *
 * One violation for each key: the first wrong sum.
 */
export const increments: Invariant = {
  name: "increments",
  summary: "Every increment of a number counts exactly once.",
  isUnconditional: true,
  isPrefixClosed: true,
  check({ history }) {
    const byKey = new Map<string, Operation[]>();
    for (const operation of history) {
      if (operation.f !== "increment") continue;
      byKey.set(operation.key, [...(byKey.get(operation.key) ?? []), operation]);
    }
    return [...byKey.values()].flatMap((operations) => judge(operations) ?? []);
  },
};

function judge(operations: readonly Operation[]): Violation | null {
  const counted = operations.filter(({ result }) => result === "ok");
  for (const [index, later] of counted.entries()) {
    const sum = Number(later.output);
    const begun = operations.filter(({ callUs }) => callUs <= later.returnUs);
    if (sum > begun.length) {
      const summary = `${later.id} counted to ${sum}, though only ${begun.length} increments had begun`;
      return violation(later.key, summary, begun);
    }
    const earlier = counted
      .slice(0, index)
      .find(
        (other) =>
          Number(other.output) === sum || (other.returnUs < later.callUs && Number(other.output) > sum),
      );
    if (earlier === undefined) continue;
    const summary = `${later.id} counted to ${sum}, and ${earlier.id} had counted to ${Number(earlier.output)}`;
    return violation(later.key, summary, [earlier, later]);
  }
  return null;
}

function violation(key: string, summary: string, operations: readonly Operation[]): Violation {
  return { invariant: "increments", key, summary, operations: operations.toSorted(compareByTime), notes: [] };
}
