/**
 * Whether reports should show operations' keys. Every planned operation has a key, but most services do not
 * use it.
 */
import type { Violation } from "../../../engine/contract/invariant.ts";
import type { Plan } from "../../../engine/contract/plan.ts";
import { runsPrograms } from "../../../engine/contract/program-steps.ts";
import type { TraceEvent } from "../../../engine/kernel/trace-sink.ts";

export function showsKeys(plan: Plan): boolean {
  return !runsPrograms(plan) || plan.operations.some(({ key }) => key !== plan.operations[0]?.key);
}

/**
 * @param hasCalls whether the calls of the run follow on the same screen. They show its operations as
 * requests
 */
export function shownViolation(violation: Violation, plan: Plan, hasCalls = false): Violation {
  if (hasCalls) return shownViolation({ ...violation, operations: [] }, plan);
  if (showsKeys(plan)) return violation;
  return {
    ...violation,
    key: violation.key === plan.operations[0]?.key ? null : violation.key,
    operations: violation.operations.map((operation) => ({ ...operation, key: "" })),
  };
}

export function withoutKey(event: TraceEvent): TraceEvent {
  if (event.kind !== "client.call") return event;
  const { key: _, ...data } = event.data as Readonly<Record<string, unknown>>;
  return { ...event, data };
}
