/**
 * The steps that all single-key writes share: audit the start, run the policy, then count and audit the
 * outcome.
 */
import { IndeterminateError, auditMessageOf } from "../base/errors.ts";
import { countConflict, countWriteError, failureKind } from "../base/observe/counting.ts";
import type { CacheEvent } from "../base/observe/events.ts";
import type { PendingOperation } from "../replication/operation.ts";
import type { OperationHost } from "./host.ts";
import type { Ticket } from "./order/call-order.ts";
import type { Work } from "./order/step.ts";

export interface Write<A> extends Work<A> {
  readonly operation: PendingOperation;
  readonly failed:
    | "cache.set.error"
    | "cache.delete.error"
    | "cache.touch.error"
    | "cache.compare_and_set.error"
    | "cache.update.error";
  /** The call's place among the calls for its key. */
  readonly ticket?: Ticket | null;
  started(): CacheEvent;
  completed(result: A): CacheEvent;
  /** A synchronous fast path for a key without other replicas. If it returns undefined, `run` is called. */
  alone?(): { readonly result: A } | undefined;
  /** Whether the write changed the value; `changed` by default. */
  effectOf?(result: A): "changed" | "unchanged" | "conflict";
}

export type OnWritten = (key: string, hasSucceeded: boolean) => void;

export type WriteCompletion<A> = Promise<A> | { readonly result: A };

export type RunWrite = <A>(write: Write<A>, onWritten?: OnWritten) => WriteCompletion<A>;

export interface OperationHelpers {
  readonly recordLatency: (operation: PendingOperation) => void;
  /** Converts a timeout, an interruption or a policy bug into the error that the caller receives. */
  readonly explain: (operation: PendingOperation, thrown: unknown) => unknown;
  /** Returns a promise to wait for if a series of synchronous operations should yield to the event loop. */
  readonly yieldIfDue: () => Promise<void> | null;
}

export function createRunWrite(
  { state, operations, emit, isAudited, counted, hooks, noteHit }: OperationHost,
  { recordLatency, explain, yieldIfDue }: OperationHelpers,
): RunWrite {
  function recordSuccess<A>(write: Write<A>, onWritten: OnWritten, result: A): A {
    const { operation } = write;
    const outcome = write.effectOf?.(result) ?? "changed";
    recordLatency(operation);
    if (outcome === "conflict") state.swap(countConflict);
    else counted.writes++;
    // A write that changes nothing has still read the value, which counts as a use for eviction.
    if (outcome !== "changed") noteHit?.(operation.key);
    if (isAudited()) emit(write.completed(result), operation.requestContext);
    onWritten(operation.key, true);
    write.ticket?.pass();
    return result;
  }

  function recordFailure<A>(
    { operation, failed, ticket }: Write<A>,
    onWritten: OnWritten,
    thrown: unknown,
  ): unknown {
    const { id, key } = operation;
    recordLatency(operation);
    const error = explain(operation, thrown);
    const code = failureKind(error);
    if (error instanceof IndeterminateError) hooks.sometimes("write-unclear");
    state.swap((current) => countWriteError(current, code));
    emit({ type: failed, operation: id, key, code, error: auditMessageOf(error) }, operation.requestContext);
    onWritten(key, false);
    ticket?.pass();
    return error;
  }

  return function runWrite<A>(write: Write<A>, onWritten: OnWritten = () => {}): WriteCompletion<A> {
    if (isAudited()) emit(write.started(), write.operation.requestContext);
    const { ticket = null } = write;
    let immediate: { readonly result: A } | undefined;
    try {
      immediate = ticket?.beginAlone() === false ? undefined : write.alone?.();
    } catch (thrown) {
      return Promise.reject(recordFailure(write, onWritten, thrown));
    }
    if (immediate === undefined) {
      ticket?.join();
      return operations
        .run(write.operation, (operation) =>
          ticket === null ? write.run(operation) : ticket.run(operation, write),
        )
        .then(
          (result) => recordSuccess(write, onWritten, result),
          (thrown: unknown) => Promise.reject(recordFailure(write, onWritten, thrown)),
        );
    }
    const result = recordSuccess(write, onWritten, immediate.result);
    return yieldIfDue()?.then(() => result) ?? immediate;
  };
}
