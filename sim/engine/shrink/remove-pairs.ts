import type { Plan } from "../contract/plan.ts";
import type { Attempts } from "./attempts.ts";

/** If more parts are left, there are too many pairs, and removing single parts probably gets further. */
const PARTS_MAX = 16;

/**
 * Removes two operations or faults together. Often one compensates for the other, like a set for the delete
 * before it, so that neither can be removed alone.
 */
export async function removePairs(attempts: Attempts): Promise<void> {
  const partCount = ({ operations, faults }: Plan): number => operations.length + faults.length;
  for (let second = partCount(attempts.plan) - 1; second > 0; second--) {
    if (partCount(attempts.plan) > PARTS_MAX) return;
    for (let first = second - 1; first >= 0; first--) {
      const { plan } = attempts;
      const operationCount = plan.operations.length;
      const isKept = (index: number): boolean => index !== first && index !== second;
      const operations = plan.operations.filter((_, index) => isKept(index));
      const faults = plan.faults.filter((_, index) => isKept(operationCount + index));
      if (await attempts.attempt({ ...plan, operations, faults })) {
        second = Math.min(second, partCount(attempts.plan));
        break;
      }
    }
  }
}
