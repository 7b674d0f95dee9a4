import type { Operation } from "../../contract/history.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { type Call, canonicalText } from "../models/call.ts";
import { pairOf } from "../models/register.ts";
import { effectEndUs, expiresFromUs, mayExpire } from "../operation-times.ts";
import type { RegisterOperation } from "./register-operation.ts";
import { pushTo } from "../../kernel/collections.ts";

export interface PreparedOperation {
  readonly recorded: RecordedOperation;
  readonly call: Call;
}

/** The input of the zone algorithm for one register, with a map back to the recorded operations. */
export interface RegisterHistory {
  readonly operations: readonly RegisterOperation[];
  readonly recordedOf: ReadonlyMap<Operation, RecordedOperation>;
}

const NOTHING = canonicalText(null);

/**
 * Converts a recorded history for the zone algorithm. Returns null if it needs a search instead, because a
 * value is written twice or a compare-and-set failed.
 *
 * If a compare-and-set expects nil, nil is treated as an ordinary value, which nothing may write again. But
 * if values may be lost, such a compare-and-set is a plain write, since any value may have been evicted just
 * before it.
 *
 * @param initial the initial value
 * @param mayLose whether a value may disappear at any time
 */
export function toRegisterHistory(
  prepared: readonly PreparedOperation[],
  initial: Data,
  mayLose: boolean,
): RegisterHistory | null {
  const isReplacingNothing = prepared.some(({ call }) => call.f === "cas" && replacedBy(call) === NOTHING);
  const hasTtls = prepared.some(({ recorded }) => recorded.ttlMs !== undefined);
  const hasTimes = hasTtls && prepared.every(({ recorded }) => recorded.callUs !== undefined);
  const times = hasTimes ? timesInOrder(prepared) : null;
  const isNothingAbsence = mayLose || (!isReplacingNothing && (initial === null || hasTtls));
  const seen = seenCompareAndSets(prepared);
  const recordedOf = new Map<Operation, RecordedOperation>();
  const operations: RegisterOperation[] = [];
  const written = new Set<string>();

  function isWrittenOnce(value: string): boolean {
    if (written.has(value)) return false;
    written.add(value);
    return true;
  }

  if (initial !== null || !isNothingAbsence) {
    const value = canonicalText(initial);
    written.add(value);
    operations.push({ ...beginning(prepared), value });
  }
  for (const { recorded, call } of prepared) {
    const base = baseOf(recorded, times);
    let operation: RegisterOperation;
    if (call.f === "read") {
      const value = canonicalText(call.output);
      operation = { ...base, kind: "get", value: isNothingAbsence && value === NOTHING ? null : value };
    } else if (call.f === "cas-mismatch") {
      return null;
    } else if (call.f === "cas") {
      // An indeterminate compare-and-set whose value was never seen can be assumed not to have happened.
      if (!call.isAnswered && !seen.has(call)) continue;
      const value = canonicalText(pairOf(call.input, recorded.line)[1]);
      if (!isWrittenOnce(value) || value === NOTHING) return null;
      const replaces = replacedBy(call);
      operation = { ...base, kind: "set", value, ...(!(mayLose && replaces === NOTHING) && { replaces }) };
    } else {
      const value = call.f === "delete" ? NOTHING : canonicalText(call.input);
      if (value === NOTHING && !isNothingAbsence) return null;
      if (value !== NOTHING && !isWrittenOnce(value)) return null;
      operation =
        value === NOTHING ? { ...base, kind: "delete", value: null } : { ...base, kind: "set", value };
    }
    operations.push(operation);
    recordedOf.set(operation, recorded);
  }
  return { operations, recordedOf };
}

/**
 * Returns the first conflicting operation that saw nil at a time when a value may have expired. Such a
 * conflict is no proof of a violation: when nil is treated as an ordinary value, the algorithm allows it only
 * as the initial value.
 */
export function findPerhapsExpired(
  { operations, recordedOf }: RegisterHistory,
  conflicting: readonly RegisterOperation[],
  allowanceUs: number,
): RecordedOperation | undefined {
  const fromUs = operations
    .filter(mayExpire)
    .reduce((us, write) => Math.min(us, expiresFromUs(write, allowanceUs)), Number.POSITIVE_INFINITY);
  if (fromUs === Number.POSITIVE_INFINITY) return undefined;
  const late = conflicting.find(
    (each) => (each.kind === "get" ? each.value : each.replaces) === NOTHING && effectEndUs(each) >= fromUs,
  );
  return late === undefined ? undefined : recordedOf.get(late);
}

/** The indeterminate compare-and-sets that must have happened, because their value was read or replaced. */
function seenCompareAndSets(prepared: readonly PreparedOperation[]): ReadonlySet<Call> {
  /** The indeterminate compare-and-sets by the value that they write. Several may write the same value. */
  const byValue = new Map<string, Call[]>();
  const values: string[] = [];
  for (const { call, recorded } of prepared) {
    if (call.f === "read") values.push(canonicalText(call.output));
    if (call.f !== "cas") continue;
    if (call.isAnswered) {
      values.push(replacedBy(call));
      continue;
    }
    const value = canonicalText(pairOf(call.input, recorded.line)[1]);
    pushTo(byValue, value, call);
  }
  const seen = new Set<Call>();
  for (let value = values.pop(); value !== undefined; value = values.pop()) {
    for (const call of byValue.get(value) ?? []) {
      if (seen.has(call)) continue;
      seen.add(call);
      values.push(replacedBy(call));
    }
  }
  return seen;
}

function replacedBy(call: Call): string {
  return canonicalText(pairOf(call.input, 0)[0]);
}

interface Times {
  callUs: number;
  returnUs: number;
}

/**
 * Returns the timestamps of the operations, delaying those that contradict the order of the calls and
 * returns. That order is authoritative, and timestamps are used only to decide what may have expired.
 */
function timesInOrder(prepared: readonly PreparedOperation[]): ReadonlyMap<RecordedOperation, Times> {
  const times = new Map<RecordedOperation, Times>();
  const moments = prepared.flatMap(({ recorded }) => {
    const { callAt, returnAt, callUs = 0, returnUs = Number.POSITIVE_INFINITY } = recorded;
    const own = { callUs, returnUs };
    times.set(recorded, own);
    const called = { at: callAt, isReturn: false, own };
    const hasEnd = returnAt < Number.POSITIVE_INFINITY && returnUs < Number.POSITIVE_INFINITY;
    return hasEnd ? [called, { at: returnAt, isReturn: true, own }] : [called];
  });
  let calledUs = Number.NEGATIVE_INFINITY;
  let returnedUs = Number.NEGATIVE_INFINITY;
  for (const { isReturn, own } of moments.sort((a, b) => a.at - b.at)) {
    if (isReturn) {
      own.returnUs = Math.max(own.returnUs, calledUs);
      returnedUs = Math.max(returnedUs, own.returnUs);
    } else {
      // Add a microsecond, because operations with equal times would count as concurrent.
      if (own.callUs <= returnedUs) own.callUs = returnedUs + 1;
      calledUs = Math.max(calledUs, own.callUs);
    }
  }
  return times;
}

function baseOf(
  recorded: RecordedOperation,
  times: ReadonlyMap<RecordedOperation, Times> | null,
): Omit<Operation, "kind"> {
  const { process, key, line, result, ttlMs } = recorded;
  const own = times?.get(recorded);
  // If `timesInOrder` moved the call to a later time, the TTL is shortened by the same amount. Without
  // timestamps, any amount of time may pass between two lines of the history, so the value may expire at
  // once.
  const lateMs =
    own === undefined ? Number.POSITIVE_INFINITY : Math.ceil(own.callUs - (recorded.callUs ?? 0)) / 1000;
  return {
    id: `${process}@${line}`,
    client: process,
    machine: "",
    key: key ?? "",
    value: null,
    ttlMs: ttlMs === undefined ? null : Math.max(0, ttlMs - lateMs),
    // Timestamps are needed only for TTLs. Otherwise use the positions, which are more exact.
    callUs: own?.callUs ?? recorded.callAt,
    returnUs: own?.returnUs ?? recorded.returnAt,
    deadlineUs: Number.POSITIVE_INFINITY,
    result,
    error: null,
  };
}

/** A synthetic write of the initial value, which precedes all operations. */
function beginning(prepared: readonly PreparedOperation[]): Operation {
  const us = Number.NEGATIVE_INFINITY;
  return {
    id: "beginning",
    client: "",
    machine: "",
    kind: "set",
    key: prepared[0]?.recorded.key ?? "",
    value: null,
    ttlMs: null,
    callUs: us,
    returnUs: us,
    deadlineUs: us,
    result: "ok",
    error: null,
  };
}
