import type { Outcome } from "../run/outcome.ts";
import { wholeMicros } from "../world/quantities/quantity-text.ts";
import type { Attempts } from "./attempts.ts";
import { withOperations } from "./remove-operations.ts";

/**
 * Sets the time of each operation to when it really began. A client waits for each answer before its next
 * operation, so an operation may be late only because of earlier ones. After this, those can be removed.
 */
export async function pinTimes(attempts: Attempts, { record }: Outcome): Promise<void> {
  const beganUs = new Map(record.history.map(({ id, callUs }) => [id, callUs]));
  const operations = attempts.plan.operations.map(({ afterMs, ...operation }) => {
    const callUs = beganUs.get(operation.id);
    if (callUs !== undefined) return { ...operation, atMs: wholeMicros(callUs / 1000) };
    return afterMs === undefined ? operation : { ...operation, afterMs };
  });
  await attempts.attempt(withOperations(attempts.plan, operations));
}
