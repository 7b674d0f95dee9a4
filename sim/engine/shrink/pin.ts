/**
 * Writes the times and targets observed in the first run into the plan, so that they stay fixed when other
 * parts are removed.
 */
import { without } from "../kernel/collections.ts";
import type { Outcome } from "../run/outcome.ts";
import type { Fault } from "../world/faults/index.ts";
import { wholeMicros } from "../world/quantities/quantity-text.ts";
import type { Attempts } from "./attempts.ts";
import { withOperations } from "./remove-operations.ts";

/**
 * Writes into each `aimed` fault the step at which it was injected. Otherwise the fault would choose another
 * step whenever an operation is removed. A fault that was injected several times becomes one fault per
 * injection.
 */
export async function pinTargets(attempts: Attempts, { record: { hits } }: Outcome): Promise<void> {
  if (hits === undefined) return;
  const faults = attempts.plan.faults.flatMap((fault, index): Fault[] => {
    if (fault.kind !== "aimed") return [fault];
    const { pick: _, persists: __, share: ___, ...rest } = fault;
    return hits
      .filter((hit) => hit.fault === index)
      .map(({ target, number, startUs }) => ({ ...rest, target, number, startMs: startUs / 1000 }));
  });
  await attempts.attempt({ ...attempts.plan, faults });
}

/**
 * Sets the time of each operation to when it really began. A client waits for each response before its next
 * operation, so an operation may be late only because of earlier ones. Once it is pinned, the earlier ones
 * can be removed.
 */
export async function pinTimes(attempts: Attempts, { record }: Outcome): Promise<void> {
  // Operations with an `after` dependency mean that the plan was already shrunk. Try removing those
  // dependencies first, so that shrinking resumes from the same plan as last time and reaches the same
  // result.
  const { plan } = attempts;
  if (plan.operations.some(({ after }) => after !== undefined)) {
    const unanchored = plan.operations.map((operation) => without(operation, "after"));
    if (await attempts.attempt({ ...plan, operations: unanchored })) return;
  }
  const beganUs = new Map(record.history.map(({ id, callUs }) => [id, callUs]));
  const operations = attempts.plan.operations.map((planned) => {
    const { afterMs, after: _, ...operation } = planned;
    const callUs = beganUs.get(operation.id);
    if (callUs !== undefined && operation.during === undefined)
      return { ...operation, atMs: wholeMicros(callUs / 1000) };
    return afterMs === undefined ? operation : { ...operation, afterMs };
  });
  await attempts.attempt(withOperations(attempts.plan, operations));
}
