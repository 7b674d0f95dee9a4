import { EffectInterruptedError, EffectTimeoutError, type RunContext } from "@phyxius/effect";
import { CacheError, IndeterminateError, PolicyError, UnavailableError } from "../base/errors.ts";
import type { Backoff } from "../base/backoff.ts";
import type { QuorumCall } from "./quorum/quorum-call.ts";
import type { Version } from "../base/version.ts";
import { keyText } from "../base/key-names.ts";
import type { OperationKind } from "../base/operation-kind.ts";

/** One operation of a client, from its start to its end. */
export interface Operation {
  readonly kind: OperationKind;
  readonly key: string;
  /** Counted from 1 in this incarnation of the node. */
  readonly number: number;
  /** `node@incarnation#number`; stands in the audit log, and as "operation" in the context. */
  readonly id: string;
  /** When it started, in milliseconds of the time in which records expire: see `TtlClock`. */
  readonly startedMs: number;
  /** The same by the monotonic clock. */
  readonly startedMonoMs: number;
  readonly deadlineMs: number;
  /** When its deadline passes, by the monotonic clock. */
  untilMonoMs: number;
  readonly context: RunContext;
  /** True from the moment on when a write may take effect, here or anywhere. Set before anything is sent. */
  mayHaveHappened: boolean;
  /** Whether it waits, to its deadline, for replicas that are known to be gone: they may come back. */
  waitsForGone: boolean;
  /** It was cut off before its deadline, since it may not ask replicas any more. See `endTooOld`. */
  isTooOld?: boolean;
  /** The newest version that a get met, live or not; null: none at all, or a policy without versions. */
  seen: Version | null;
  /** Of a get that found a value: for how long from then on it may be served; null if the policy does not say. */
  remainingMs: number | null;
  /** The same as a point in the time of `startedMs`. */
  endMs?: number | undefined;
  /**
   * Of a get that met nothing, and of the load that follows: up to which counter the key is forgotten (`Revisions`). A policy with
   * `fill` must set it in such a get, or an import may bring back a deleted value.
   */
  forgotten: number;
  /** Of a get: a miss leads to a load, which needs `forgotten`. */
  precedesLoad?: boolean | undefined;
  /** Of a load: the epoch in which its loader was called. */
  loadedIn?: number;
  /** What it waits for at the moment, or waited for last. */
  gather: QuorumCall | null;
  /** Sends again what got no answer; runs from the first wait to the end of the operation. */
  retries: Backoff | null;
  /** @deprecated It is never set. */
  readonly batch?: OrderedBatch | undefined;
}

/** @deprecated The server orders pipelines by `PolicyNode.transactions`. */
export interface OrderedBatch {
  accepts(key: string): boolean;
  add(operation: Operation): void;
  send(): void;
}

/** An operation that may not have its context yet. */
export type PendingOperation = Omit<Operation, "context"> & { context: RunContext | undefined };

/**
 * Ends an operation that has to ask replicas again after a quarter of the grace period. It can never succeed, and would keep those
 * behind it waiting until they are too old as well.
 */
export function endTooOld(operation: Operation): void {
  operation.isTooOld = true;
  operation.context.timeout(0);
}

/**
 * What the caller is notified of an operation that its deadline or `stop` cut off, or in which the policy threw what is
 * no error of the cache; any other error as it is.
 *
 * @param hint says more of why others were silent
 */
export function explainEnd(operation: Omit<Operation, "context">, error: unknown, hint = ""): unknown {
  if (isPolicyBug(error)) return explainBug(operation, error);
  if (error instanceof CacheError) return error;
  const isTimeout = error instanceof EffectTimeoutError;
  const { kind, key, deadlineMs, gather, mayHaveHappened, waitsForGone } = operation;
  const answers = gather?.awaitedAnswers() ?? null;
  const isGivenUp = isTimeout && error.timeoutMs === 0 && !waitsForGone;
  const usual = isGivenUp ? "since too many replicas are gone" : `within ${deadlineMs} ms`;
  const limit = operation.isTooOld === true ? "within a quarter of timing.graceMs" : usual;
  const when =
    gather?.isFlushed === true
      ? "before all keys were flushed or this node had to resynchronize"
      : isTimeout
        ? limit
        : "before the cache was stopped";
  const who =
    answers === null
      ? ""
      : ` (${answers.needed} replicas were needed; answered: ${names(answers.answered)}; ` +
        `silent: ${names(answers.silent)})${answers.silent.length === 0 ? (gather?.diagnosis?.hint ?? "") : ""}${hint}`;
  return mayHaveHappened
    ? new IndeterminateError(
        `${kind} of ${keyText(key)} was not confirmed ${when}${who}; it may have happened, so read before you rely on it`,
        answers,
      )
    : new UnavailableError(`${kind} of ${keyText(key)} did not end ${when}${who}; try again later`, answers);
}

/** Whether an operation failed with what a policy should never throw. */
export function isPolicyBug(error: unknown): boolean {
  return !(
    error instanceof CacheError ||
    error instanceof EffectTimeoutError ||
    error instanceof EffectInterruptedError
  );
}

function explainBug({ kind, key, mayHaveHappened }: Omit<Operation, "context">, error: unknown): CacheError {
  const thrown = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  const text = `${kind} of ${keyText(key)}: the policy threw "${thrown}", which is a bug in it`;
  return mayHaveHappened
    ? new IndeterminateError(`${text}; it may have happened, so read before you rely on it`, null, error)
    : new PolicyError(text, error);
}

function names(nodes: readonly string[]): string {
  return nodes.length === 0 ? "none" : nodes.join(", ");
}
