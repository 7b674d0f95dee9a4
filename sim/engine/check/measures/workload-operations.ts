import { type Operation, isPlanned } from "../../contract/history.ts";
import type { RunRecord } from "../../contract/invariant.ts";

/**
 * The operations of the workload: those that were called before the system had to be settled. What comes later only
 * reads every key, to see what is left; it would count as calm, healthy traffic that nobody asked for.
 */
export function workloadOperations({ history, plan }: RunRecord): readonly Operation[] {
  const settleUs = Math.round(plan.phases.settleMs * 1000);
  const fromUs = Math.round((plan.measuredFromMs ?? 0) * 1000);
  return history.filter((each) => each.callUs >= fromUs && each.callUs < settleUs && isPlanned(each));
}

/** The same run without the calls of a system of its own, which only that system's model can judge. */
export function withoutCalls(record: RunRecord): RunRecord {
  const isRegister = ({ kind }: Operation): boolean => kind !== "call";
  return record.history.every(isRegister)
    ? record
    : { ...record, history: record.history.filter(isRegister) };
}

export function isRead({ kind }: Operation): boolean {
  return kind === "get";
}

export function isAnswered({ result }: Operation): boolean {
  return result === "ok";
}
