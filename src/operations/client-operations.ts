/**
 * The steps that turn a client's call into an operation: validate it, number it, run it as an effect, audit its start and end,
 * and record its outcome and latency.
 */
import { CacheError, messageOf } from "../base/errors.ts";
import { countGetError, countLoading, countRefusal, failureKind } from "../base/observe/counting.ts";
import type { Latencies } from "../base/observe/latencies.ts";
import type { OperationKind } from "../base/operation-kind.ts";
import type { Hit, Lookup, Stale } from "../base/results.ts";
import { notePolicyError } from "../policies/policy-errors.ts";
import type { Found } from "../policies/policy.ts";
import { explainEnd, isPolicyBug, type PendingOperation } from "../replication/operation.ts";
import { decodeStored, isPlain } from "../storage/store/stored-value.ts";
import { publicRemainingMs } from "../storage/ttl/forever.ts";
import type { OperationHost } from "./host.ts";
import { createRunWrite, type RunWrite } from "./run-write.ts";
import { type GenerationNow, isDeleted } from "./tags.ts";

export interface Read {
  /** Without `acceptStale`, a stale value is reported as a miss. */
  <T>(operation: PendingOperation, acceptStale: false): Promise<Lookup<T>>;
  <T>(operation: PendingOperation, acceptStale: true): Promise<Lookup<T> | Stale<T>>;
}

export interface ClientOperations {
  /** Runs the argument check and verifies that the node is running. If either throws, counts the rejection and rethrows. */
  admit(check: () => void): void;
  begin(kind: OperationKind, key: string, deadlineMs: number): PendingOperation;
  /** Converts a time of the TTL clock, such as `Operation.startedMs`, to wall time. */
  wallMsOf(timeMs: number): number;
  readonly read: Read;
  /** Reads a key without updating statistics. Returns a fresh value or a fresh negative entry, and otherwise null. */
  look(operation: PendingOperation): Promise<Found | null>;
  /** Whether the found value is neither expired nor stale. */
  isFresh(found: Found): boolean;
  /** Returns the key's near copy if it may be served. This counts as a hit, but starts no operation. */
  readNear<T>(key: string): Hit<T> | undefined;
  /** How much longer the key's near copy may be served. */
  nearRemainingMs(key: string): number;
  /** Returns the local value of a key that has no other replica. This counts as a hit, but starts no operation. */
  readAlone<T>(key: string): Hit<T> | undefined;
  /** Drops the key's near copy, because this node is writing the key or has just written it. */
  dropNear(key: string): void;
  readonly write: RunWrite;
  /** Converts an operation's failure into the caller's error, and audits the replicas that did not respond. */
  explain(operation: PendingOperation, thrown: unknown): unknown;
}

const ALONE_AT_ONCE = 64;

export function createClientOperations(
  host: OperationHost,
  latencies: Latencies,
  requireRunning: () => void,
  generationNow: GenerationNow,
): ClientOperations {
  const { self, state, policy, operations, emit, isAudited, counted, clock, ttl, values, near, noteHit } =
    host;
  /** Operations that complete synchronously are cheap, so only some of them yield to the event loop. */
  let doneAlone = 0;
  function yieldIfDue(): Promise<void> | null {
    return ++doneAlone % ALONE_AT_ONCE === 0 ? operations.giveWay() : null;
  }

  function recordLatency({ kind, startedMonoMs }: PendingOperation): void {
    latencies.record(kind, clock.now().monoMs - startedMonoMs);
  }

  function explain(operation: PendingOperation, thrown: unknown): unknown {
    const { id, key, gather, mayHaveHappened } = operation;
    if (gather !== null && !gather.isComplete) {
      const type = mayHaveHappened ? "cache.replication.failure" : "cache.node.error";
      for (const nodeId of gather.awaitedAnswers().silent) {
        emit({ type, operation: id, key, nodeId, error: "no answer" });
      }
    }
    if (isPolicyBug(thrown)) notePolicyError({ state, emit }, self, thrown);
    const { isDone } = state.deref().catchUp;
    const hint = `; this node has started with an empty memory, and answers for nothing until it has caught up`;
    return explainEnd(operation, thrown, isDone ? "" : hint);
  }

  function missed({ id, key }: PendingOperation): void {
    counted.misses++;
    if (isAudited()) emit({ type: "cache.get.miss", operation: id, key });
  }

  function failed({ id, key }: PendingOperation, error: unknown): Lookup<never> {
    const code = failureKind(error);
    state.swap((current) => countGetError(current, code));
    emit({ type: "cache.get.error", operation: id, key, code, error: messageOf(error) });
    if (error instanceof CacheError) return { status: "unavailable", error };
    throw error;
  }

  /** Turns a found record into the caller's result: a hit, a stale value, or a negative entry (a cached "no value"). */
  function reportHit<T>(
    operation: PendingOperation,
    found: Found,
    acceptStale: boolean,
  ): Lookup<T> | Stale<T> {
    const { id, key } = operation;
    const { source, version, heldAs = operation.seen, expireAtMs } = found;
    const { json, staleMs, tags } = decodeStored(found.value);
    noteHit?.(key);
    if (json === null) {
      state.swap((current) => countLoading(current, "negatives"));
      missed(operation);
      return { status: "negative" };
    }
    if (staleMs > 0 && expireAtMs !== undefined && ttl.remainingMs({ expireAtMs }) <= staleMs) {
      if (!acceptStale) {
        missed(operation);
        return { status: "miss" };
      }
      const value = values.decode<T>(json);
      counted.hits++;
      state.swap((current) => countLoading(current, "stale"));
      emit({ type: "cache.get.hit", operation: id, key, source, version, isStale: true });
      return { status: "stale", value, source, version };
    }
    const value = values.decode<T>(json);
    if (expireAtMs !== undefined) {
      operation.remainingMs = publicRemainingMs(ttl.remainingMs({ expireAtMs }) - staleMs);
      operation.endMs = expireAtMs - staleMs;
    }
    // Tagged values get no near copy, because deleting a tag does not invalidate near copies.
    if (near !== null && heldAs !== null && tags === undefined) {
      near.offer(key, json, heldAs, version, staleMs);
    }
    counted.hits++;
    if (isAudited()) emit({ type: "cache.get.hit", operation: id, key, source, version });
    return { status: "hit", value, source, version };
  }

  function isFresh({ value, expireAtMs }: Found): boolean {
    return expireAtMs === undefined || ttl.remainingMs({ expireAtMs }) > decodeStored(value).staleMs;
  }

  /** Returns the found value, or null if one of its tags has been deleted since it was written. */
  async function unlessDeleted(operation: PendingOperation, first: Found): Promise<Found | null> {
    const { key, untilMonoMs, waitsForGone } = operation;
    const leftMs = (): number => Math.max(1, Math.ceil(untilMonoMs - clock.now().monoMs));
    let found = first;
    for (;;) {
      const { tags } = decodeStored(found.value);
      if (tags === undefined) return found;
      const isOver = await isDeleted(generationNow, tags, leftMs(), waitsForGone);
      const { expireAtMs = Number.POSITIVE_INFINITY, version } = found;
      if (!isOver && ttl.remainingMs({ expireAtMs }) > 0) return found;
      // Read again: the value may have been replaced before its tag was deleted, and then a miss would be wrong.
      const again = operations.begin("get", key, leftMs());
      again.waitsForGone = waitsForGone;
      again.precedesLoad = operation.precedesLoad;
      let next: Found | null;
      try {
        next = await operations.run(again, policy.get);
      } finally {
        // An error should name the replicas that did not respond to this second read.
        operation.gather = again.gather;
      }
      operation.seen = again.seen;
      operation.forgotten = again.forgotten;
      if (next === null || (isOver && next.version === version)) return null;
      found = next;
    }
  }

  function read<T>(operation: PendingOperation, acceptStale: false): Promise<Lookup<T>>;
  function read<T>(operation: PendingOperation, acceptStale: true): Promise<Lookup<T> | Stale<T>>;
  async function read<T>(operation: PendingOperation, acceptStale: boolean): Promise<Lookup<T> | Stale<T>> {
    const { id, key } = operation;
    if (isAudited()) emit({ type: "cache.get.started", operation: id, key });
    let found: Found | null;
    try {
      let held = policy.alone?.get(operation);
      const turn = held === undefined ? null : yieldIfDue();
      if (turn !== null) {
        await turn;
        // The value may have expired during the yield. Read it again, because it may have been replaced first.
        const expireAtMs = held?.expireAtMs ?? Number.POSITIVE_INFINITY;
        if (ttl.remainingMs({ expireAtMs }) <= 0) held = policy.alone?.get(operation);
      }
      found = held === undefined ? await operations.run(operation, policy.get) : held;
      if (found !== null && !isPlain(found.value)) found = await unlessDeleted(operation, found);
    } catch (thrown) {
      return failed(operation, explain(operation, thrown));
    } finally {
      recordLatency(operation);
    }
    if (near !== null && operation.seen !== null) near.noteNewer(key, operation.seen);
    if (found === null) {
      missed(operation);
      return { status: "miss" };
    }
    try {
      return reportHit<T>(operation, found, acceptStale);
    } catch (error) {
      return failed(operation, error);
    }
  }

  return {
    admit(check) {
      try {
        check();
        requireRunning();
      } catch (error) {
        state.swap((current) => countRefusal(current, failureKind(error)));
        throw error;
      }
    },

    begin: (kind, key, deadlineMs) => operations.begin(kind, key, deadlineMs),

    wallMsOf(timeMs) {
      if (!ttl.isRestated) return timeMs;
      const { wallMs, monoMs } = clock.now();
      return wallMs + (timeMs - monoMs);
    },

    read,

    async look(operation) {
      const first = await operations.run(operation, policy.get);
      const found = first === null ? null : await unlessDeleted(operation, first);
      return found !== null && isFresh(found) ? found : null;
    },

    isFresh,

    readNear<T>(key: string): Hit<T> | undefined {
      const hit = near?.read<T>(key);
      if (hit !== undefined) noteHit?.(key);
      return hit;
    },

    nearRemainingMs: (key) => (near?.peek(key)?.untilMs ?? 0) - clock.now().monoMs,

    readAlone<T>(key: string): Hit<T> | undefined {
      const found = policy.alone?.peek(key) ?? null;
      // A value with a stale period or tags needs a full read operation.
      if (found === null || !isPlain(found.value)) return undefined;
      const { source, version, value } = found;
      const hit: Hit<T> = { status: "hit", value: values.decode<T>(value), source, version };
      counted.hits++;
      return hit;
    },

    dropNear: (key) => near?.drop(key),

    write: createRunWrite(host, { recordLatency, explain, yieldIfDue }),

    explain,
  };
}
