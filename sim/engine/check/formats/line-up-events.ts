import type { EventType, HistoryEvent } from "./history-event.ts";
import { isChange } from "../models/index.ts";
import type { Data, RecordedHistory, RecordedOperation } from "./recorded-history.ts";

interface Moment {
  readonly operation: RecordedOperation;
  readonly isReturn: boolean;
  readonly at: number;
}

/**
 * Converts operations to a sequence of call and return events in Jepsen's style, where processes are numbered
 * and have one operation in progress at a time. A client that calls while its last operation may still take
 * effect continues as a new process. This preserves exactly which operations were concurrent.
 */
export function* lineUpEvents({ operations }: RecordedHistory): Generator<HistoryEvent> {
  const processOf = new Map<string, number>();
  const open = new Map<RecordedOperation, number>();
  const busy = new Set<number>();
  let processCount = 0;

  function freeProcess(client: string): number {
    const known = processOf.get(client);
    if (known !== undefined && !busy.has(known)) return known;
    processOf.set(client, processCount);
    return processCount++;
  }

  for (const { operation, isReturn } of momentsOf(operations)) {
    const { f, key, input, result, callUs, returnUs, ttlMs, isAbsent } = operation;
    const timeUs = isReturn ? returnUs : callUs;
    const process = open.get(operation) ?? freeProcess(operation.process);
    if (!isReturn) open.set(operation, process);
    // After an indeterminate operation a process stays busy forever, so its number is never reused.
    if (!isReturn) busy.add(process);
    else if (result !== "indeterminate") busy.delete(process);
    yield {
      process: String(process),
      type: isReturn ? RETURNS[result] : "invoke",
      f,
      key,
      value: isReturn && result === "ok" ? answerOf(operation) : input,
      ...(timeUs !== undefined && { timeUs }),
      ...(!isReturn && ttlMs !== undefined && { ttlMs }),
      ...(isReturn && isAbsent === true && { isAbsent }),
    };
  }
}

/**
 * The value for an `ok` event. A write repeats its input, as Jepsen's clients do, because Knossos takes the
 * operation's value from the return event.
 */
function answerOf({ f, input, output }: RecordedOperation): Data {
  return output === null && isChange(f) ? input : output;
}

const RETURNS: Readonly<Record<RecordedOperation["result"], EventType>> = {
  ok: "ok",
  fail: "fail",
  indeterminate: "info",
};

function momentsOf(operations: readonly RecordedOperation[]): Moment[] {
  const hasTimes = operations.every(({ callUs }) => callUs !== undefined);
  const moments = operations.flatMap((operation): Moment[] => {
    const { callAt, returnAt, callUs = 0, returnUs = Number.POSITIVE_INFINITY } = operation;
    const called = { operation, isReturn: false, at: hasTimes ? callUs : callAt };
    const end = hasTimes ? returnUs : returnAt;
    return end === Number.POSITIVE_INFINITY ? [called] : [called, { operation, isReturn: true, at: end }];
  });
  return moments.sort((a, b) => {
    if (a.at !== b.at) return a.at - b.at;
    // At equal times calls come before returns, so that operations that touch count as concurrent.
    if (a.isReturn !== b.isReturn) return a.isReturn ? 1 : -1;
    return placeOf(a) - placeOf(b) || a.operation.callAt - b.operation.callAt;
  });
}

function placeOf({ operation, isReturn }: Moment): number {
  if (!isReturn) return operation.callAt;
  // Avoid Infinity - Infinity in the comparison: two operations without a return are ordered by their calls.
  return Math.min(operation.returnAt, Number.MAX_SAFE_INTEGER);
}
