import type { Operation } from "../../contract/history.ts";
import type { RecordedOperation } from "../formats/recorded-history.ts";
import { time } from "../../text/time-text.ts";
import { counted } from "../wording.ts";
import { canonicalText } from "../models/call.ts";
import { pairOf } from "../models/register.ts";
import type { MissConflict } from "./register-misses.ts";
import type { RegisterOperation } from "./register-operation.ts";
import type { BrokenCondition, RegisterConflict } from "./cluster.ts";
import { measureStaleness } from "./register-staleness.ts";
import type { PreparedOperation } from "./register-history.ts";
import type { HistoryFinding } from "../history-finding.ts";

const SENTENCES: Readonly<Record<BrokenCondition, string>> = {
  "thin-air": "a value was read that nobody wrote",
  "read-before-write": "a value was read before its write was called",
  "two-values-at-once":
    "two values were there at once: the operations require the key to hold both during overlapping periods",
  "value-came-back":
    "a value came back: the key held it both before and after an operation that overwrote or removed it",
  "replaced-twice": "two compare-and-sets replaced the same value, but only one of them can have seen it",
  "replaced-in-a-circle":
    "compare-and-sets replaced each other's values in a cycle, so none of them can have been first",
  "replaced-too-early": "a value was seen to be replaced before the value that it replaced was last seen",
};

/** Returns notes on how stale the reads of a register are, if stale reads are the cause of its violation. */
export function stalenessNotes(
  operations: readonly RegisterOperation[],
  recordedOf: ReadonlyMap<Operation, RecordedOperation>,
): string[] {
  const hasTimes = [...recordedOf.values()].every(({ callUs }) => callUs !== undefined);
  const lineOf = new Map<Operation, number>();
  const timed = operations.map((operation) => {
    const recorded = recordedOf.get(operation);
    if (recorded === undefined) return operation;
    const { callUs = operation.callUs, returnUs = operation.returnUs, line } = recorded;
    const same = { ...operation, callUs, returnUs };
    lineOf.set(same, line);
    return same;
  });
  const measured = measureStaleness(timed);
  if ("condition" in measured || measured.mostBehind === null) return [];
  const { deltaUs, mostBehind } = measured;
  return [
    // Report how stale the reads are in time only if the history has timestamps. Otherwise the figure would
    // be a count of events, which means little to the reader.
    ...(hasTimes
      ? [`These operations would be linearizable if every read had been called ${time(deltaUs)} earlier.`]
      : []),
    `The stalest read is on line ${lineOf.get(mostBehind.read)}: ` +
      `${counted(mostBehind.versions, "newer write")} had ended when it was called.`,
  ];
}

/** Describes a register conflict in terms of the recorded operations. */
export function explainConflict(
  conflict: RegisterConflict | MissConflict,
  recordedOf: ReadonlyMap<Operation, RecordedOperation>,
): Pick<HistoryFinding, "summary" | "operations" | "notes"> {
  const operations = conflict.operations.flatMap((operation) => recordedOf.get(operation) ?? []);
  if ("condition" in conflict) {
    const fromBeginning = operations.length < conflict.operations.length;
    return {
      summary: SENTENCES[conflict.condition],
      operations,
      notes: fromBeginning ? ["One of the values is the initial value."] : [],
    };
  }
  const { misses, sources } = conflict;
  const summary =
    misses.length === 1
      ? "a read found nothing, although a value was there and nothing can have removed it"
      : `${counted(misses.length, "read")} found nothing, each after a different value was stored, but only ` +
        `${counted(sources.length, "operation")} could have removed a value`;
  return { summary, operations, notes: [] };
}

/**
 * Completes a counterexample. An indeterminate compare-and-set is known to have happened only because another
 * operation read or replaced its value, so that operation is added too.
 */
export function withEvidence(
  certificate: readonly RecordedOperation[],
  prepared: readonly PreparedOperation[],
): RecordedOperation[] {
  const uncertain = new Set(
    prepared.flatMap(({ call, recorded }) => (call.f === "cas" && !call.isAnswered ? [recorded] : [])),
  );
  const shown = new Set(certificate);
  for (const operation of shown) {
    if (!uncertain.has(operation)) continue;
    const value = canonicalText(pairOf(operation.input, operation.line)[1]);
    const witnesses = prepared.filter(({ call, recorded }) => {
      if (call.f === "read") return canonicalText(call.output) === value;
      return call.f === "cas" && canonicalText(pairOf(call.input, recorded.line)[0]) === value;
    });
    // Prefer a successful operation as evidence that the value was seen. One with an unknown outcome needs
    // evidence of its own, which a later iteration adds.
    const witness = witnesses.find(({ recorded }) => recorded.result === "ok") ?? witnesses[0];
    if (witness !== undefined) shown.add(witness.recorded);
  }
  return [...shown].sort((a, b) => a.callAt - b.callAt);
}
