import type { Clock } from "@phyxius/clock";
import { EffectInterruptedError, EffectTimeoutError, type RunContext } from "@phyxius/effect";
import { CacheError, IndeterminateError, PolicyError, UnavailableError } from "../base/errors.ts";
import type { Backoff } from "../base/backoff.ts";
import type { QuorumCall } from "./quorum/quorum-call.ts";
import type { CacheRecord } from "../base/record.ts";
import type { Version } from "../base/version.ts";
import { keyText } from "../base/key-names.ts";
import type { OperationKind } from "../base/operation-kind.ts";
import type { TimeDoubt } from "../storage/ttl/time-doubt.ts";
import type { Labels, RequestContext } from "../base/request-context.ts";

/** One operation of a client, from its start to its end. */
export interface Operation {
  readonly kind: OperationKind;
  readonly key: string;
  /**
   * The operation's number, counted from 1 in each incarnation of the node. A load gets it before its loader
   * runs, so the policy may see it after higher ones.
   */
  readonly number: number;
  /**
   * Ascends in the order in which this incarnation of the node calls its policy, from 1 and with gaps. Use it
   * to recognize repeated writes. It is 0 in the functions of `PolicyNode.alone`.
   */
  sequence: number;
  /** The id `node@incarnation#number`. It appears in the audit log, and as "operation" in the context. */
  readonly id: string;
  /** When the operation started, on the clock by which records expire: see `TtlClock`. */
  readonly startedMs: number;
  /** Set while the operation's times await correction, because it began before the node knew the time. */
  doubt?: TimeDoubt | null;
  /** When the operation started, on the monotonic clock. */
  readonly startedMonoMs: number;
  readonly deadlineMs: number;
  /** When the operation's deadline passes, on the monotonic clock. */
  untilMonoMs: number;
  /** The clock's `blockedMs` when `untilMonoMs` was set. Later event loop blocks postpone the deadline. */
  blockedBeforeMs?: number | undefined;
  /** The operation's effect. It has the values "operation", "key" and "requestContext". */
  readonly context: RunContext;
  /** The caller's `context` option. Pass it to `kit.emit`. */
  readonly requestContext?: RequestContext | undefined;
  /**
   * The labels that `gather` sends with each request: this operation's if it has a context, and those of the
   * operations that were combined with it.
   */
  labels?: Labels;
  /** True once a write may have taken effect on any node. Set it before sending the write. */
  mayHaveHappened: boolean;
  /**
   * Whether the operation waits until its deadline for replicas that are known to be down, in case they
   * return.
   */
  waitsForGone: boolean;
  /** True for a read that no client waits for, and that the node repeats even when it is idle. */
  isBackground?: boolean | undefined;
  /**
   * True if the operation was ended before its deadline because it is too old to send requests. See
   * `endTooOld`.
   */
  isTooOld?: boolean;
  /**
   * The newest version that a get found, even if deleted or expired. Null if there was none, or the policy
   * has no versions.
   */
  seen: Version | null;
  /**
   * The record that has the version `seen`. If a policy does not report it, the records of deleted tags and
   * cleared namespaces are never reclaimed.
   */
  seenRecord?: CacheRecord | null;
  /**
   * A policy that `keepsOrder` calls this with the key's current record, just before it computes the change.
   * If it throws, the change has no effect and fails with that error.
   */
  beforeChange?: ((held: CacheRecord | null) => void) | undefined;
  /**
   * For a compare-and-set: if the expected version is that of a value with tags, the policy should change
   * nothing, and return that value and version. The cache then checks the tags, and calls it again.
   */
  stopsAtTags?: boolean | undefined;
  /**
   * For a get that found a value: how much longer the value may be served. Null if the policy does not report
   * it.
   */
  remainingMs: number | null;
  /** For a get that found a value: when the value expires, on the same clock as `startedMs`. */
  endMs?: number | undefined;
  /**
   * Set by a get that found no record, for the load that follows: the version counter up to which replicas
   * have garbage collected records (see `Revisions`). A policy with `fill` must set it, or an import may
   * resurrect a deleted value.
   */
  forgotten: number;
  /**
   * True for a get that is followed by a load if it misses. That load needs the `forgotten` field to be set.
   */
  precedesLoad?: boolean | undefined;
  /** Set by a touch: the encoded value that it found, so that the cache can check the value's tags. */
  touched?: string | null;
  /** For a load: the epoch in which the loader was called. */
  loadedIn?: number;
  /** The operation's current or most recent quorum call. */
  gather: QuorumCall | null;
  /**
   * The timer that resends unanswered requests. It runs from the first quorum call until the operation ends.
   */
  retries: Backoff | null;
}

/** An operation that may not have its context yet. */
export type PendingOperation = Omit<Operation, "context"> & { context: RunContext | undefined };

/** When the operation times out on the monotonic clock, given the event loop blocks so far. */
export function deadlineOf({ untilMonoMs, blockedBeforeMs = 0 }: PendingOperation, clock: Clock): number {
  return clock.blockedMs === undefined ? untilMonoMs : untilMonoMs + clock.blockedMs() - blockedBeforeMs;
}

/**
 * Makes an operation time out at once. This is for an operation that needs to send another request, but is
 * older than a quarter of `timing.graceMs`. It can never succeed, and would block queued operations until
 * they are too old as well.
 */
export function endTooOld(operation: Operation): void {
  operation.isTooOld = true;
  operation.context.timeout(0);
}

/**
 * Converts a timeout, a `stop` or an exception from the policy into the error that the caller receives. A
 * `CacheError` is unchanged.
 * @param hint extra text that explains why replicas may be silent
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
