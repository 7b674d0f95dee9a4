/** What all operations of `run-api-operation.ts` have in common. */
import { type Clock, ms } from "@phyxius/clock";
import {
  type Cache,
  CacheError,
  DEFAULT_LIMITS,
  InvalidArgumentError,
  UnavailableError,
} from "../../../../src/index.ts";
import type { SnapshotFiles } from "../../../../src/storage/wal/snapshot-file.ts";

/** The namespace of most of what they write. The names of the others begin with it. Traces contain it, so it keeps this value. */
export const API_NAMESPACE = "errands";
export const FOREVER_MS = DEFAULT_LIMITS.ttlMsMax;
/** What ends when its time is over may need so much longer, since one timer follows another. */
export const SPARE_MS = 5;
/** A message between programs is sent once. After this time it counts as lost, and another one is sent. */
export const ANSWER_MS = 200;
/** Whoever has so much time gets an answer where nothing goes wrong. */
export const PATIENT_MS = 3000;
/** How long a timer may be left that nobody waits for any more. */
const STEP_MS = 20;

export interface ApiCall {
  readonly cache: Cache;
  /** To which all nodes export their values; null where there are only those of the computer. */
  readonly files: SnapshotFiles | null;
  /** The name of the policy that the cache has. Null on real processes, where no model knows how long things take. */
  readonly policy: string | null;
  readonly clock: Clock;
  readonly key: string;
  /** Unique in the run. The seed draws its numbers, from which all choices of the API operation follow. */
  readonly id: string;
  /** The number at the end of `id`, which varies what is done. */
  readonly number: number;
  /** Whether the policy promises that a read finds every confirmed write. */
  readonly isRegular: boolean;
  /** Whether nothing goes wrong meanwhile, or has lately. */
  readonly isCalm: boolean;
  /** Whether nothing goes wrong in the whole run, so that nobody has to wait for long, and the client has its usual time. */
  readonly isUndisturbed: boolean;
  /** How long a read may miss a write of another node: `staleMsMax` with near copies, else 0. */
  readonly staleMsMax: number;
  /** For how many near copies a node has room, if that is little. */
  readonly nearCopiesMax?: number | undefined;
  /** Whether other clients flush the cluster, which deletes the keys that are in no namespace at any time. */
  readonly mayBeFlushed?: boolean | undefined;
  /** By how much clocks are set back for good in the whole run. */
  readonly setBackMs: number;
  /** Whether the plan allows that the cluster has forgotten a delete by now. Default: it does not. */
  readonly mayHaveLostTombstones?: (() => boolean) | undefined;
  /** The number of members and the replication factor, if the plan keeps the cluster in its first epoch. */
  readonly fixedCluster?: { readonly memberCount: number; readonly replication: number } | undefined;
  /** Whether nothing goes wrong in the whole run, and the nodes have had time to finish their start. */
  readonly mustHaveStarted?: boolean | undefined;
  /** Like `must`, for exact counters and timings that follow from the implementation. Does nothing unless the plan checks accounting. */
  readonly internalCheck: typeof must;
  /** The rest of the operation's time. */
  readonly left: () => { readonly deadlineMs: number };
}

/** The part of an operation that a fuzzer uses. */
export type FuzzCall = Pick<ApiCall, "clock" | "id" | "number" | "left">;

const WRONG = "wrong answer: ";

export function must(isRight: boolean, problem: string): void {
  if (!isRight) throw new Error(WRONG + problem);
}

/** The problem for which `must` has thrown. Any other error comes with its name. */
export function problemOf(error: unknown): string {
  const isWrong = error instanceof Error && error.message.startsWith(WRONG);
  return isWrong ? error.message.slice(WRONG.length) : String(error);
}

/** More tries than fit into a millisecond of any network. */
const AT_ONCE_MAX = 1000;
/** A reset fails all open requests to a node that is down, and each retry causes another reset. So concurrent retries multiply. */
const TRIES_MAX = 3000;

/** Asks again while there is no answer and some time is left. */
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
      // A node that has left is known to be gone at once. In an undisturbed run, the failure is a wrong answer.
      if (atOnce >= AT_ONCE_MAX || tries >= TRIES_MAX) throw error;
    }
  }
}

/** For what may fail, as long as the cache says so. */
export function failKnown(error: unknown): void {
  if (!isFailure(error)) throw error;
}

/** Whether something has gone wrong that may. What is asked for is right, except that a node may have left meanwhile. */
export function isFailure(error: unknown): error is CacheError {
  if (error instanceof InvalidArgumentError) return error.code === "invalid-members";
  return error instanceof CacheError;
}

export interface End<Result> {
  readonly value?: Result;
  /** Null if there is a value. */
  readonly error: unknown;
}

/** How a call ends. Never rejects, so a caller may come back to it later. */
export function endOf<Result>(call: Promise<Result>): Promise<End<Result>> {
  return call.then(
    (value) => ({ value, error: null }),
    (error: unknown) => ({ error }),
  );
}

/** Whether it has ended, or does so before anything else can happen on this machine. */
export function hasEnded(clock: Clock, end: Promise<unknown>): Promise<boolean> {
  return Promise.race([end.then(() => true), clock.sleep(ms(1)).then(() => false)]);
}

/** Waits for a call that has no deadline. Throws when the time of the client is over, and then the call goes on by itself. */
export async function inTime<Result>(
  { clock, left }: Pick<ApiCall, "clock" | "left">,
  call: Promise<Result>,
): Promise<Result> {
  const ended = endOf(call).then(() => true);
  const pause = () => clock.sleep(ms(Math.min(STEP_MS, left().deadlineMs))).then(() => false);
  while (!(await Promise.race([ended, pause()])));
  return call;
}

/**
 * One of these, by the sum of the numbers in the id. If this function chose the API operation itself, a second call may always give
 * the same choice: use `createPick` there.
 */
export function choiceOf<Choice>(choices: readonly Choice[], { id }: Pick<ApiCall, "id">): Choice {
  const sum = (id.match(/\d+/g) ?? []).reduce((all, number) => all + Number(number), 0);
  return choices[sum % choices.length] as Choice;
}

/** Numbers that follow from a text. */
export function createPick(id: string): (count: number) => number {
  let state = 0;
  for (const character of id) state = (Math.imul(state, 31) + character.charCodeAt(0)) | 0;
  return (count) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) | 0;
    return (state >>> 8) % count;
  };
}

/** A promise that the caller resolves. */
export function createLatch(): { readonly opened: Promise<void>; readonly open: () => void } {
  let open = (): void => {};
  const opened = new Promise<void>((resolve) => (open = resolve));
  return { opened, open };
}

/** Entries for `setMany` that give all keys the same value. */
export function entriesOf(keys: readonly string[], value: string): [string, string][] {
  return keys.map((key) => [key, value]);
}
