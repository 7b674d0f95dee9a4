import { isNumeric } from "../formats/exact-number.ts";
import type { RecordedOperation } from "../formats/recorded-history.ts";
import { isGuardedInsert } from "../formats/transaction-parts.ts";
import { counter } from "../models/counter.ts";
import { models } from "../models/index.ts";
import { echo, guardedInserts, uniqueIds } from "./small-workloads.ts";
import { eventualCounter } from "./eventual-counter.ts";
import { eventualSet } from "./eventual-set.ts";
import { totalQueue } from "./total-queue.ts";
import type { Workload } from "./workload.ts";

/**
 * Identifies the workload of a history, or returns undefined if a model must check it. Sets, counters and
 * queues are checked for linearizability, unless the user asks for less, or the history has `broadcast`,
 * `drain` or a counter read marked `:final?`.
 *
 * @param isEventual whether the user asked for eventual consistency
 */
export function findWorkload(
  operations: readonly RecordedOperation[],
  isEventual: boolean,
): Workload | undefined {
  const names = new Set(operations.map(({ f }) => f));
  const hasOnly = (...known: readonly string[]): boolean => [...names].every((f) => known.includes(f));
  if (hasOnly("generate")) return uniqueIds;
  if (hasOnly("echo")) return echo;
  if (operations.every(({ f, input }) => isGuardedInsert(f, input))) return guardedInserts;
  if (hasOnly("enqueue", "dequeue", "drain"))
    return isEventual || names.has("drain") ? totalQueue : undefined;
  if (names.has("broadcast")) return hasOnly("broadcast", "read") ? eventualSet : undefined;
  const isCounter =
    hasOnly(...Object.keys(counter.names)) && (!hasOnly("add", "read") || readsCounter(operations));
  if (isCounter) return isEventual || operations.some(({ isFinal }) => isFinal) ? eventualCounter : undefined;
  return isEventual && hasOnly("add", "insert", "read") ? eventualSet : undefined;
}

/**
 * Distinguishes a counter from a set, which also has `add` and `read`. Numeric adds with only nil final reads
 * count as a counter.
 */
function readsCounter(operations: readonly RecordedOperation[]): boolean {
  const reads = operations.filter(({ f, result }) => f === "read" && result === "ok");
  if (reads.some(({ output }) => isNumeric(output))) return true;
  return (
    reads.some(({ isFinal }) => isFinal) &&
    reads.every(({ output }) => output === null) &&
    operations.every(({ f, input }) => f === "read" || isNumeric(input))
  );
}

/** Whether some model supports all operations, so that they can be checked for linearizability. */
export function fitsSomeModel(operations: readonly RecordedOperation[]): boolean {
  return models.some(({ names }) =>
    operations.every(({ f, input }) => Object.hasOwn(names, f) && !isGuardedInsert(f, input)),
  );
}
