import type { History } from "../contract/history.ts";
import type { Violation } from "../contract/invariant.ts";

/**
 * Replaces the operations of certificates by those that the clients saw, each once. A check may have split an
 * operation, such as a compare-and-set into a read and a write.
 */
export function asRecorded(violations: readonly Violation[], history: History): readonly Violation[] {
  if (violations.length === 0) return violations;
  const byId = new Map(history.map((operation) => [operation.id, operation]));
  return violations.map((violation) => ({
    ...violation,
    operations: [...new Set(violation.operations.map((operation) => byId.get(operation.id) ?? operation))],
  }));
}
