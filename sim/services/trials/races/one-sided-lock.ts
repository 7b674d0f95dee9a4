/** Detects an incomplete fix: one request locks the data, but the other reads it without the lock. */
import type { Call } from "../../../engine/contract/call.ts";
import { CLIENTS } from "../../../engine/contract/program-steps.ts";
import { isLock } from "../../calls/locks.ts";
import { patternOf } from "../orders.ts";
import type { Suspect } from "./verdict.ts";

interface OneSidedLock {
  readonly lock: Call;
  readonly read: Call;
}

export const tablesOf = ({ access }: Call): string[] => [...access.reads, ...access.writes];

/**
 * Whether the call locks the table. An advisory lock names no table and always counts. A row lock counts only
 * in a transaction.
 */
function locks(call: Call, table: string): boolean {
  const { protocol, request, transaction } = call;
  if (!isLock({ request: { ...request, protocol } })) return false;
  return (
    tablesOf(call).length === 0 ||
    (tablesOf(call).includes(table) && (protocol === "redis" || transaction !== null))
  );
}

export function oneSidedLock(all: readonly Call[], { verdict }: Suspect): OneSidedLock | undefined {
  const isOfStaleData = "difference" in verdict ? !("read" in verdict) : verdict.kind === "duplicate-value";
  if (!isOfStaleData) return undefined;
  const calls = all.filter(({ from }) => from !== CLIENTS);
  const written = [...new Set(calls.flatMap(({ access }) => access.writes))];
  // If a field is wrong, consider only locks on its table, since locks on other tables do not explain it.
  const damaged =
    "difference" in verdict && verdict.difference.field ? patternOf(verdict.difference.table) : null;
  for (const table of written.filter((each) => damaged === null || patternOf(each) === damaged)) {
    const [lock, ...others] = calls.filter((call) => locks(call, table));
    if (lock === undefined || others.some(({ activity }) => activity !== lock.activity)) continue;
    const unlocked = calls.filter(({ activity }) => activity !== lock.activity);
    const writeAt = unlocked.findIndex(({ access }) => access.writes.includes(table));
    const read = unlocked
      .slice(0, writeAt < 0 ? undefined : writeAt)
      .findLast(({ access }) => access.reads.includes(table));
    if (read !== undefined) return { lock, read };
  }
  return undefined;
}
