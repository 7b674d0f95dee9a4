/** Shrinks the inputs of operations, for workloads that can. */
import { type Registry, systemOf } from "../registry/registry.ts";
import type { Attempts } from "./attempts.ts";
import { withOperations } from "./remove-operations.ts";

export async function simplifyInputs(attempts: Attempts, registry: Registry): Promise<void> {
  const { workload } = systemOf(registry, attempts.plan);
  for (const operation of attempts.plan.operations) {
    await workload.shrinkInput?.(operation, (input) => {
      const { plan } = attempts;
      return attempts.attempt(
        withOperations(
          plan,
          plan.operations.map((each) => (each.id === operation.id ? { ...each, input } : each)),
        ),
      );
    });
  }
}
