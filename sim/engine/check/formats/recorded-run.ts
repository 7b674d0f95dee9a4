import { type Operation, readsInsteadOfComparing } from "../../contract/history.ts";
import type { RunRecord } from "../../contract/invariant.ts";
import { placeByTime } from "./place-by-time.ts";
import type { RecordedHistory, RecordedOperation } from "./recorded-history.ts";

/**
 * Converts the client history of a run to the operations that other checkers understand:
 * - get and set become read and write, and delete becomes a write of nil;
 * - compareAndSet becomes a cas if it set its value, and a read if it found another value. A failed one is
 *   dropped, because other
 * checkers take a failed cas as proof of a mismatch;
 * - getOrLoad becomes a read or a write;
 * - touch becomes a read if it found nothing, and is dropped otherwise;
 * - calls that are not register operations stay as they are.
 *
 * The `line` of an operation is its position in the history, from 1.
 */
export function recordedRun(run: Pick<RunRecord, "history" | "plan" | "expiryAllowanceUs">): RecordedHistory {
  const { history, plan, expiryAllowanceUs: allowanceUs } = run;
  const hasTtls = history.some(({ ttlMs }) => ttlMs !== null);
  const operations = placeByTime(
    history.flatMap((operation, index) => recorded(operation, index, hasTtls) ?? []),
  );
  // A history can express early expiry only as clock skew, so the whole expiry allowance is converted to
  // that.
  const clockSkewMs = allowanceUs === undefined ? plan.clockSkewMs : allowanceUs / 2000;
  return { operations, ...(clockSkewMs !== undefined && { clockSkewMs }) };
}

function recorded(operation: Operation, index: number, hasTtls: boolean): RecordedOperation | null {
  const { client, kind, key, ttlMs, callUs, returnUs, effect, found = null, expected = null } = operation;
  if (kind === "call") return recordedCall(operation, index);
  const isOnlyLook = readsInsteadOfComparing(operation);
  // If values can expire, register checkers cannot judge a compare-and-set that expects nil, so it is
  // recorded as a plain write.
  const hasCondition = expected !== null || (!isOnlyLook && !hasTtls);
  const isSwap = kind === "compareAndSet" && effect !== "found" && hasCondition;
  const isRead = kind === "get" || effect === "found" || isOnlyLook;
  if (!isRead && (kind === "touch" || (isSwap && operation.result === "fail"))) return null;
  // The value that a loader returned may or may not have been stored, so record it as an indeterminate write.
  const result = effect === "loaded" ? "indeterminate" : operation.result;
  const value = effect === "found" ? found : isOnlyLook ? null : operation.value;
  return {
    line: index + 1,
    process: client,
    f: isRead ? "read" : isSwap ? "cas" : "write",
    key,
    input: isRead ? null : isSwap ? [expected, value] : value,
    output: result === "ok" && !isSwap ? value : null,
    result,
    callAt: 0,
    returnAt: 0,
    callUs,
    returnUs,
    ...(isRead && result === "ok" && value === null && { isAbsent: true }),
    ...(!isRead && ttlMs !== null && { ttlMs }),
  };
}

function recordedCall(operation: Operation, index: number): RecordedOperation {
  const { client, f = "", key, input = null, output = null, result, callUs, returnUs } = operation;
  const places = { line: index + 1, callAt: 0, returnAt: 0, callUs, returnUs };
  return { process: client, f, key, input, output, result, ...places };
}
