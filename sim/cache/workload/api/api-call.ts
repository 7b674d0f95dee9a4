/** Types and helpers shared by all operations of `run-api-operation.ts`. */
import { type Clock, ms } from "@phyxius/clock";
import {
  type Cache,
  CacheError,
  DEFAULT_LIMITS,
  InvalidArgumentError,
  StoppedError,
  UnavailableError,
} from "../../../../src/index.ts";
import type { SnapshotFiles } from "../../../../src/storage/wal/snapshot-file.ts";

/**
 * The namespace of most keys that API operations write, and the prefix of their other namespaces. It appears
 * in traces, so it must not change.
 */
export const API_NAMESPACE = "errands";
export const FOREVER_MS = DEFAULT_LIMITS.ttlMsMax;
/** Extra time allowed after a timeout, because one timer may have to trigger another. */
export const SPARE_MS = 5;
/** How long to wait for the response to a request before treating it as lost and sending it again. */
export const ANSWER_MS = 200;
/** A deadline long enough for any call to succeed in a fault-free run. */
export const PATIENT_MS = 3000;
/** The polling interval of `inTime`, which bounds how long an abandoned timer stays pending. */
const INTERVAL_MS = 20;

export interface ApiCall {
  readonly cache: Cache;
  /** The shared file store to which all nodes export their values. Null if each node has only local files. */
  readonly files: SnapshotFiles | null;
  /** The name of the cache's policy. Null if the nodes run as real processes. */
  readonly policy: string | null;
  readonly clock: Clock;
  readonly key: string;
  /**
   * An ID that is unique in the run. Its numbers are drawn from the seed and determine all choices of the
   * operation.
   */
  readonly id: string;
  /** The last number in `id`, which selects a variant of the operation. */
  readonly number: number;
  /** Whether the policy guarantees that a read finds every acknowledged write. */
  readonly isRegular: boolean;
  /** Whether no fault is active during the operation or shortly before it. */
  readonly isCalm: boolean;
  /**
   * Whether the whole run is fault-free, so that no call waits long and the client has its normal deadline.
   */
  readonly isUndisturbed: boolean;
  /** How long a read may miss another node's write: `staleMsMax` with near copies, otherwise 0. */
  readonly staleMsMax: number;
  /** The capacity of a node's near cache, if the plan makes it small. */
  readonly nearCopiesMax?: number | undefined;
  /** Whether other clients may flush the cluster at any time, which deletes all keys outside namespaces. */
  readonly mayBeFlushed?: boolean | undefined;
  /** The total time by which clocks are permanently set back during the run. */
  readonly setBackMs: number;
  /** Whether the plan allows the cluster to have purged a tombstone by now. Default: false. */
  readonly mayHaveLostTombstones?: (() => boolean) | undefined;
  /**
   * The number of members and the replication factor. Set only if the plan never changes the cluster's
   * configuration.
   */
  readonly fixedCluster?: { readonly memberCount: number; readonly replication: number } | undefined;
  /** Whether the plan gives the node a reason to suspect a peer now. Default: true. */
  readonly maySuspect?: (() => boolean) | undefined;
  /** Whether the node has received nothing for so long that it must suspect all peers. Default: false. */
  readonly mustSuspectAll?: (() => boolean) | undefined;
  /** Whether the run is fault-free and the nodes have had time to finish starting. */
  readonly mustHaveStarted?: boolean | undefined;
  /**
   * Like `must`, for exact counters and timings that depend on the implementation. Does nothing unless the
   * plan checks accounting.
   */
  readonly internalCheck: typeof must;
  /** Returns the time remaining until the operation's deadline. */
  readonly left: () => { readonly deadlineMs: number };
}

export const WRONG = "wrong answer: ";

export const wrongAnswer = (problem: string): Error => new Error(WRONG + problem);

export function must(isRight: boolean, problem: string): void {
  if (!isRight) throw wrongAnswer(problem);
}

/**
 * The maximum number of consecutive retries within one millisecond. Requests that really cross the network
 * take too long to reach this limit.
 */
const AT_ONCE_MAX = 1000;
/**
 * The maximum number of attempts for one request. Concurrent requests make each other retry, because each
 * attempt to reach a dead node also fails all other open requests.
 */
const TRIES_MAX = 3000;

/** Retries a request that fails as unavailable, until the operation's deadline. */
export async function repeated<Result>(
  left: ApiCall["left"],
  ask: (limit: { readonly deadlineMs: number }) => Promise<Result>,
): Promise<Result> {
  let atOnce = 0;
  for (let tries = 1; ; tries++) {
    const { deadlineMs } = left();
    try {
      return await ask({ deadlineMs: Math.min(ANSWER_MS, deadlineMs) });
    } catch (error) {
      if (!(error instanceof UnavailableError)) throw error;
      atOnce = left().deadlineMs === deadlineMs ? atOnce + 1 : 0;
      // Limit the retries, because requests to a node that has left fail immediately and would loop forever.
      // In a fault-free run, the rethrown error counts as a violation.
      if (atOnce >= AT_ONCE_MAX || tries >= TRIES_MAX) throw error;
    }
  }
}

/** Swallows an expected cache failure and rethrows any other error. */
export function failKnown(error: unknown): void {
  if (!isFailure(error)) throw error;
}

/**
 * Whether an error is an expected cache failure. The operations pass valid arguments, except that a node may
 * have left since.
 */
export function isFailure(error: unknown): error is CacheError {
  if (error instanceof InvalidArgumentError) return error.code === "invalid-members";
  return error instanceof CacheError;
}

/**
 * Whether a key of `getMany` got no answer for a valid reason: too few replicas, or a node that has stopped.
 */
export function isUnanswered(read: { readonly status: string; readonly error?: unknown }): boolean {
  return read.status === "unavailable" || read.error instanceof StoppedError;
}

export interface End<Result> {
  readonly value?: Result;
  readonly error: unknown;
}

/** Captures a call's value or error. Never rejects, so the caller can await it later. */
export function endOf<Result>(call: Promise<Result>): Promise<End<Result>> {
  return call.then(
    (value) => ({ value, error: null }),
    (error: unknown) => ({ error }),
  );
}

/** Whether the promise has settled or settles within a millisecond. */
export function hasEnded(clock: Clock, end: Promise<unknown>): Promise<boolean> {
  return Promise.race([end.then(() => true), clock.sleep(ms(1)).then(() => false)]);
}

/**
 * Awaits a call that has no deadline of its own. Throws at the client's deadline, and the call then continues
 * in the background.
 */
export async function inTime<Result>(
  { clock, left }: Pick<ApiCall, "clock" | "left">,
  call: Promise<Result>,
): Promise<Result> {
  const ended = endOf(call).then(() => true);
  const pause = () => clock.sleep(ms(Math.min(INTERVAL_MS, left().deadlineMs))).then(() => false);
  while (!(await Promise.race([ended, pause()])));
  return call;
}

/**
 * Picks one of `choices`, based on the sum of the numbers in the operation's ID. Two calls with the same ID
 * give correlated results, so use `createPick` instead if the operation itself was selected with this
 * function.
 */
export function choiceOf<Choice>(choices: readonly Choice[], { id }: Pick<ApiCall, "id">): Choice {
  const sum = (id.match(/\d+/g) ?? []).reduce((all, number) => all + Number(number), 0);
  return choices[sum % choices.length] as Choice;
}

export function createPick(id: string): (count: number) => number {
  let state = 0;
  for (const character of id) state = (Math.imul(state, 31) + character.charCodeAt(0)) | 0;
  return (count) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) | 0;
    return (state >>> 8) % count;
  };
}

export function createLatch(): { readonly opened: Promise<void>; readonly open: () => void } {
  let open = (): void => {};
  const opened = new Promise<void>((resolve) => (open = resolve));
  return { opened, open };
}

export function entriesOf<Value>(keys: readonly string[], value: Value): [string, Value][] {
  return keys.map((key) => [key, value]);
}
