import { type Plan, withFixedPhases } from "../contract/plan.ts";
import type { System } from "../contract/system.ts";
import { wholeMicros } from "../world/quantities/quantity-text.ts";

/**
 * Moves the final reads to shortly after the faults and the other operations, to save time. Clients retry a
 * final read for as long as the system had to recover, and then the run ends. The system gets less time than
 * it is entitled to, so a violation must be confirmed with the full plan.
 *
 * @returns null if the plan has no final reads to move, or if a generated workload has its own last operation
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
    // Do not extend the phases to wait for recovery. A failure here is confirmed by running the full plan
    // anyway, and waiting would only delay that.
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
