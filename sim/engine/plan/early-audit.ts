import { type Plan, withFixedPhases } from "../contract/plan.ts";
import type { System } from "../contract/system.ts";
import { wholeMicros } from "../world/quantities/quantity-text.ts";

/**
 * The plan with its final reads soon after its faults and its other operations. Clients repeat a final read until it succeeds, here
 * for as long as the system had to recover, and then the run ends. This gives the system less time than it is owed, so a
 * violation proves nothing.
 *
 * @returns null if nothing would show that the system has recovered, or if a generated workload has its own last operation
 */
export function withEarlyAudit(
  plan: Plan,
  afterMs: number,
  { host, workload }: Pick<System, "host" | "workload">,
): Plan | null {
  const { operations, phases, rules = [] } = plan;
  const before = operations.filter(({ atMs }) => atMs < phases.settleMs);
  if (host === undefined || workload.endsWith !== undefined || before.length === operations.length)
    return null;
  const settleMs = before.reduce((ms, { atMs }) => Math.max(ms, atMs + 1), phases.healMs + afterMs);
  const savedMs = Math.floor(phases.settleMs - settleMs);
  if (savedMs <= 0) return null;
  return {
    // Waiting longer would only put off the run of the whole plan.
    ...(workload.progress === undefined ? withFixedPhases(plan) : plan),
    operations: operations.map((operation) =>
      operation.atMs < phases.settleMs
        ? operation
        : {
            ...operation,
            atMs: wholeMicros(operation.atMs - savedMs),
            deadlineMs: plan.deadlineMs + savedMs,
          },
    ),
    phases: { ...phases, settleMs: wholeMicros(phases.settleMs - savedMs) },
    rules: [...rules, "ends-after-audit"],
  };
}
