import type { ResultKind } from "../../contract/history.ts";
import type { Mutable } from "../../kernel/collections.ts";
import type { EventType, HistoryEvent } from "./history-event.ts";
import { excerpt, HistoryProblem } from "./history-problem.ts";
import type { RecordedOperation } from "./recorded-history.ts";
import { createRemarks, type Order, type ReadOptions, type Remarks } from "./remarks.ts";
import { isTransaction } from "./transaction-parts.ts";

const RESULTS: Readonly<Record<Exclude<EventType, "invoke">, ResultKind>> = {
  ok: "ok",
  fail: "fail",
  info: "indeterminate",
};

/** An offset that puts an event between two integer positions. */
const JUST_AFTER = 0.5;

/**
 * Pairs a stream of call and return events into operations. Each process has at most one operation in
 * progress. After an `info` event the process may call again, and the indeterminate operation is recorded
 * without a return.
 */
export class EventPairing {
  private readonly onComplete: (operation: RecordedOperation) => void;
  private readonly order: Order | undefined;
  private readonly remarks: Remarks;
  private readonly checkOrder: ((event: HistoryEvent, line: number) => void) | undefined;
  private readonly openBy = new Map<string, Mutable<RecordedOperation>>();
  private readonly lastReturns = new Map<string, number>();
  private readonly bystanders = createBystanders();
  private position = 0;

  /** @param onComplete called with each operation as soon as its last event has been seen */
  constructor(
    onComplete: (operation: RecordedOperation) => void,
    { order, remarks = createRemarks() }: ReadOptions,
  ) {
    this.onComplete = onComplete;
    this.order = order;
    this.remarks = remarks;
    this.checkOrder = order === undefined ? createOrderCheck(remarks) : undefined;
  }

  /** @throws HistoryProblem if the event contradicts earlier events */
  add(event: HistoryEvent, line: number): void {
    this.checkOrder?.(event, line);
    if (event.type === "invoke") this.addCall(event, line);
    else this.addReturn(event, event.type, line);
  }

  /** Returns the operations that never returned, which are indeterminate. */
  finish(): RecordedOperation[] {
    return [...this.openBy.values()];
  }

  private addCall({ process, f, key, value, timeUs, ttlMs, isFinal }: HistoryEvent, line: number): void {
    const { bystanders, openBy } = this;
    bystanders.noteCall(process);
    const open = openBy.get(process);
    if (open !== undefined) {
      throw new HistoryProblem(
        line,
        `process ${process} calls ${f}, but its ${open.f} of line ${open.line} has not returned: ` +
          "a process can have only one operation in progress",
      );
    }
    const operation: Mutable<RecordedOperation> = {
      line,
      process,
      f,
      key,
      input: value,
      output: null,
      result: "indeterminate",
      callAt: this.position++,
      returnAt: Number.POSITIVE_INFINITY,
    };
    if (timeUs !== undefined) {
      operation.callUs = timeUs;
      operation.returnUs = Number.POSITIVE_INFINITY;
    }
    if (ttlMs !== undefined) operation.ttlMs = ttlMs;
    if (isFinal === true) operation.isFinal = true;
    openBy.set(process, operation);
  }

  private addReturn(event: HistoryEvent, type: Exclude<EventType, "invoke">, line: number): void {
    const { openBy, bystanders, remarks, order, lastReturns, onComplete } = this;
    const { process, f, key, value, timeUs, hasReason, unread } = event;
    const operation = openBy.get(process);
    if (operation === undefined) {
      if (isTransaction(value)) {
        this.addReturnWithoutCall(event, type, line);
        return;
      }
      if (type === "info" && bystanders.accept(event, line)) {
        remarks.nemesisEventCount++;
        return;
      }
      const advice =
        timeUs === undefined ? "" : "; if the lines are not in order, --order times sorts them by timestamp";
      throw new HistoryProblem(
        line,
        `process ${process} returns from ${f}, which it has not called${advice}`,
      );
    }
    const isOther = operation.f !== f && !isTransaction(operation.input);
    if (isOther || (key !== null && operation.key !== key)) {
      const called = operation.key === null ? operation.f : `${operation.f} of ${excerpt(operation.key)}`;
      const returned = key === null ? f : `${f} of ${excerpt(key)}`;
      throw new HistoryProblem(
        line,
        `process ${process} returns from ${returned}, but called ${called} on line ${operation.line}`,
      );
    }
    if (timeUs !== undefined && operation.callUs !== undefined) {
      if (timeUs < operation.callUs && order === undefined) {
        throw new HistoryProblem(
          line,
          `process ${process} returns before its call, according to the timestamps; --order lines ignores them`,
        );
      }
      operation.returnUs = timeUs;
    }
    openBy.delete(process);
    operation.result = RESULTS[type];
    if (type !== "info") operation.returnAt = this.position;
    lastReturns.set(process, this.position);
    this.position++;
    if (type === "ok") operation.output = value;
    if (event.isAbsent === true) operation.isAbsent = true;
    if (event.isFinal === true) operation.isFinal = true;
    if (hasReason === true) operation.hasReason = true;
    if (unread !== undefined) operation.unread = unread;
    onComplete(operation);
  }

  /**
   * Records a transaction that has a response but no invocation, since some tests publish only responses. It
   * is assumed to start right after the process's previous transaction: the earliest possible start cannot
   * cause a false violation.
   */
  private addReturnWithoutCall(event: HistoryEvent, type: Exclude<EventType, "invoke">, line: number): void {
    const { remarks, onComplete, lastReturns } = this;
    const { process, f, key, value, timeUs } = event;
    remarks.uncalledCount++;
    const returnAt = type === "info" ? Number.POSITIVE_INFINITY : this.position;
    onComplete({
      line,
      process,
      f,
      key,
      input: value,
      output: type === "ok" ? value : null,
      result: RESULTS[type],
      callAt: (lastReturns.get(process) ?? -1) + JUST_AFTER,
      returnAt,
      ...(timeUs !== undefined && {
        callUs: 0,
        returnUs: type === "info" ? Number.POSITIVE_INFINITY : timeUs,
      }),
    });
    lastReturns.set(process, this.position++);
  }
}

/**
 * Tracks named processes that log only `info` events and never invoke anything. They are taken for a nemesis.
 * If such a process later makes a call, it is a client whose earlier invocation is missing, and that is an
 * error.
 */
function createBystanders() {
  const callers = new Set<string>();
  const remarkedBy = new Map<string, { readonly f: string; readonly line: number }>();
  return {
    accept({ process, f }: HistoryEvent, line: number): boolean {
      if (/^\d+$/.test(process) || callers.has(process)) return false;
      if (!remarkedBy.has(process)) remarkedBy.set(process, { f, line });
      return true;
    },
    noteCall(process: string): void {
      if (/^\d+$/.test(process) || callers.has(process)) return;
      callers.add(process);
      const remarked = remarkedBy.get(process);
      if (remarked === undefined) return;
      const { f, line } = remarked;
      throw new HistoryProblem(line, `process ${process} returns from ${f}, which it has not called`);
    },
  };
}

/**
 * Checks that events are ordered by timestamp, or by index if they have none. Old Jepsen versions write some
 * lines late, so a decreasing timestamp is only recorded in `remarks`. A decreasing index is an error.
 */
function createOrderCheck(remarks: Remarks): (event: HistoryEvent, line: number) => void {
  let latestUs = Number.NEGATIVE_INFINITY;
  let latestIndex = Number.NEGATIVE_INFINITY;
  let latestLine = 0;
  return ({ timeUs, index }, line) => {
    if (timeUs !== undefined) {
      if (timeUs >= latestUs) {
        latestUs = timeUs;
        latestLine = line;
        return;
      }
      const { count, ...first } = remarks.disorder ?? { count: 0, line, laterLine: latestLine };
      remarks.disorder = { ...first, count: count + 1 };
    } else if (index !== undefined) {
      if (index < latestIndex) {
        throw new HistoryProblem(
          line,
          `its index is ${index}, but that of line ${latestLine} is ${latestIndex}: these are several histories, or ` +
            "the lines are not in order; --order lines takes them as they are",
        );
      }
      latestIndex = index;
      latestLine = line;
    }
  };
}
