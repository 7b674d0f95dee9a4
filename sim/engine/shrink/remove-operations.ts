import type { Plan, PlanOperation } from "../contract/plan.ts";
import { type Registry, systemOf } from "../registry/registry.ts";
import type { Attempts } from "./attempts.ts";
import { minimize } from "./minimize.ts";
import { partCount } from "./plan-size.ts";

/**
 * Removes operations: first all that the counterexample is unlikely to need, then as many others as possible.
 */
export async function removeOperations(attempts: Attempts): Promise<void> {
  const { violation } = attempts;
  const counterexample = new Set(violation.operations.map(({ id }) => id));
  const keep = (isKept: (operation: PlanOperation) => boolean): Promise<boolean> =>
    attempts.attempt(keepingOperations(attempts.plan, isKept));

  if (counterexample.size > 0) await keep(({ id }) => counterexample.has(id));
  if (violation.key !== null) await keep(({ key }) => key === violation.key);
  const lastReturnUs = Math.max(...violation.operations.map(({ returnUs }) => returnUs));
  if (counterexample.size > 0) await keep(({ atMs }) => atMs * 1000 <= lastReturnUs);

  const clients = new Set(attempts.plan.operations.map(({ client }) => client));
  // If most clients have a single operation, this would remove operations one by one while the plan is still
  // large.
  if (2 * clients.size <= attempts.plan.operations.length)
    for (const client of clients) await keep((operation) => operation.client !== client);
  // The counterexample's own operations can seldom go, and would make every large piece that contains one of
  // them look needed.
  const likely = new Set(attempts.violation.operations.map(({ id }) => id));
  const others = attempts.plan.operations.filter(({ id }) => !likely.has(id));
  await minimize(others, (kept) => {
    const keptSet = new Set(kept);
    return keep((operation) => likely.has(operation.id) || keptSet.has(operation));
  });
  for (const left of likely) await keep(({ id }) => id !== left);
}

export function withOperations(plan: Plan, operations: readonly PlanOperation[]): Plan {
  return { ...plan, operations: [...operations] };
}

export function keepingOperations(plan: Plan, isKept: (operation: PlanOperation) => boolean): Plan {
  return withOperations(plan, plan.operations.filter(isKept));
}

export async function simplifyInputs(attempts: Attempts, registry: Registry): Promise<void> {
  const { workload } = systemOf(registry, attempts.plan);
  for (const operation of attempts.plan.operations) {
    await workload.shrinkInput?.(operation, (input) => {
      const { plan } = attempts;
      const operations = plan.operations.map((each) =>
        each.id === operation.id ? { ...each, input } : each,
      );
      return attempts.attempt({ ...plan, operations });
    });
  }
}

/**
 * Pairs are tried only in plans with at most this many operations and faults. Larger plans have too many
 * pairs.
 */
const PARTS_MAX = 16;

/**
 * Removes two operations or faults together. Often one compensates for the other, like a set for the delete
 * before it, so that neither can be removed alone.
 */
export async function removePairs(attempts: Attempts): Promise<void> {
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
