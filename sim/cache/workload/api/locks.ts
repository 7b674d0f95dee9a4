/** Works under locks that other clients want as well. */
import { ms } from "@phyxius/clock";
import { type Data, REFUSED } from "../../../engine/contract/history.ts";
import { IndeterminateError, type Lock, UnavailableError } from "../../../../src/index.ts";
import {
  ANSWER_MS,
  API_NAMESPACE,
  type ApiCall,
  choiceOf,
  endOf,
  isFailure,
  failKnown,
  hasEnded,
  must,
  repeated,
} from "./api-call.ts";

interface Shift {
  /** How long the lock is kept after its last renewal. */
  readonly ttlMs: number;
  /** How long somebody works under it. */
  readonly workMs: number;
  /** How long taking or renewing it may take at most. */
  readonly askMs: number;
  /** Somebody begins a call that must end with the lock. */
  readonly hasCall?: boolean | undefined;
}

const BRIEF: Shift = { ttlMs: 1000, workMs: 5, askMs: Infinity, hasCall: true };
/** It needs renewals. */
const LONG: Shift = { ttlMs: 60, workMs: 150, askMs: Infinity };
/** It ends before the lock can be lost, even if nobody answers a renewal. */
const MEDIUM: Shift = { ttlMs: 150, workMs: 100, askMs: 25 };
/** Hardly ever renewed. Others that take it for less time must leave it alone all the same. */
const QUIET: Shift = { ttlMs: 1000, workMs: 150, askMs: Infinity };
const SHIFTS: readonly Shift[] = [BRIEF, LONG, MEDIUM, LONG, QUIET];
/** Whoever has hours works for hours, under locks that last for days. */
const USUAL_MS = 3000;
/** How often somebody who works under it looks whether it is still held. */
const LOOK_MS = 5;
/** How long others wait for it. */
const WAIT_MS = 200;
/** More than any shift. */
const ENDLESS_MS = 1000;
/** Of its time, a lock lasts at least so much without a renewal: clocks may run fast. */
const CERTAIN = 0.75;

/** What one client reports a lock, so that `exclusive-locks` can judge it. Times are by the clock of its machine. */
export interface Held {
  readonly token: number;
  readonly heldMs: number;
  /** From the end of that time until the client had its answer. */
  readonly agoMs: number;
}

/** Takes the lock and holds it for a while. */
export async function lock(apiCall: ApiCall): Promise<Data> {
  const times = Math.max(1, Math.floor(apiCall.left().deadlineMs / USUAL_MS));
  const { ttlMs, workMs, askMs, hasCall } = choiceOf(SHIFTS, apiCall);
  const shift = { ttlMs: times * ttlMs, workMs: times * workMs, lookMs: times * LOOK_MS, hasCall };
  const sinceMs = apiCall.clock.now().monoMs;
  const { value: lock, error } = await endOf(take(apiCall, shift.ttlMs, askMs));
  // A caller with a short deadline accepts a failure. But a cache without locks must not look as if it had tested them.
  const isUnsupported = isFailure(error) && error.code === REFUSED;
  if (error !== null && (askMs === Infinity || isUnsupported)) throw error;
  if (error !== null) failKnown(error);
  if (lock === undefined) return null;
  try {
    return await work(lock, shift, sinceMs, apiCall);
  } finally {
    // There may be no time left for the work.
    releaseLater(lock);
  }
}

/** Nobody waits for its end, which may take the usual time of an operation. */
function releaseLater(lock: Lock): void {
  void lock.release().catch(failKnown);
}

/** @param sinceMs when the lock was asked for */
async function work(
  lock: Lock,
  { ttlMs, workMs, lookMs, hasCall }: Omit<Shift, "askMs"> & { readonly lookMs: number },
  sinceMs: number,
  apiCall: ApiCall,
): Promise<Data> {
  const { clock, key, number, left } = apiCall;
  const takenMs = clock.now().monoMs;
  const endsWithLock = hasCall === true ? callUnder(lock, apiCall) : null;
  // Some never look, and release it although they may have lost it.
  const looks = number % 3 > 0;
  const isHeld = () => (number % 3 === 1 ? lock.isHeld() : !lock.signal.aborted);
  const stepMs = looks ? lookMs : workMs;
  let heldMs = 0;
  for (let leftMs = Math.min(workMs, left().deadlineMs); leftMs > 0; leftMs -= stepMs) {
    const dueMs = clock.now().monoMs + Math.min(leftMs, stepMs);
    await clock.sleep(ms(Math.min(leftMs, stepMs)));
    if (!looks || !isHeld()) break;
    // A timer raises the signal. After a pause, only timers that were due before this one have run.
    heldMs = (number % 3 === 1 ? clock.now().monoMs : dueMs) - takenMs;
  }
  const endMs = clock.now().monoMs;
  must(
    !looks || lock.isHeld() || endMs - sinceMs > ttlMs * CERTAIN,
    `the lock ${key}, which lasts ${ttlMs} ms, was lost after ${endMs - sinceMs} ms`,
  );
  releaseLater(lock);
  must(!lock.isHeld() && lock.signal.aborted, `the lock ${key} was still held after its release`);
  if (endsWithLock !== null) {
    must(await endsWithLock(), `a call went on under the lock ${key} after its release`);
  }
  return { token: lock.token, heldMs, agoMs: clock.now().monoMs - takenMs - heldMs };
}

/** Begins a call that takes long. @returns whether it has ended */
function callUnder({ signal }: Lock, { cache, clock, id, left }: ApiCall): () => Promise<boolean> {
  const load = () => clock.sleep(ms(ENDLESS_MS)).then(() => id);
  const part = cache.namespace(API_NAMESPACE);
  const call = endOf(part.getOrLoad(`work of ${id}`, load, { signal, ttlMs: 0, ...left() }));
  return () => hasEnded(clock, call);
}

/** Some wait while somebody else has it, if they have the time. */
async function take(
  { cache, clock, key, number, left }: ApiCall,
  ttlMs: number,
  askMs: number,
): Promise<Lock | undefined> {
  const { deadlineMs } = left();
  const waitMs = number % 2 === 0 && deadlineMs > 2 * WAIT_MS ? WAIT_MS : 0;
  const { monoMs } = clock.now();
  const lock = await cache.lock(key, { ttlMs, waitMs, deadlineMs: Math.min(deadlineMs - waitMs, askMs) });
  const waitedMs = Math.ceil(clock.now().monoMs - monoMs);
  must(
    lock !== undefined || waitedMs >= waitMs,
    `the lock ${key} was waited for ${waitedMs} ms, not ${waitMs}`,
  );
  return lock;
}

/** More than any run takes, so nobody gets a lock that was not released. */
const LASTING_MS = 3_600_000;
/** Often too little while a machine is silent, so the release fails. */
const HURRIED_MS = 20;
/** How often it is taken, for how long, and how much time that needs at least. */
const TURNS = 5;
const WORK_MS = 30;
const TURN_MS = 100;

/**
 * Locks that only one client uses: what becomes of them when they are released, once or several times.
 * A lock is released, again if that has failed. Then others may have it, whatever its last holder does.
 */
export async function release({ cache, clock, id, number, left, isUndisturbed }: ApiCall): Promise<void> {
  const name = `lock of ${id}`;
  const taken: Lock[] = [];

  /** Asks again while owners are silent. Where no call may fail, it gets all the time that is left. */
  async function take(longestMs = Infinity): Promise<Lock | undefined> {
    // The usual time is longer than the client waits.
    const ttlMs = number % 2 === 0 ? LASTING_MS : undefined;
    const ask = (deadlineMs: number) => cache.lock(name, { ttlMs, deadlineMs });
    const lock = await repeated(left, ({ deadlineMs }) =>
      ask(Math.min(isUndisturbed ? left().deadlineMs : deadlineMs, longestMs)),
    );
    if (lock !== undefined) taken.push(lock);
    return lock;
  }

  async function giveBack(lock: Lock): Promise<void> {
    for (;;) {
      // A release may take as long as the question for the lock.
      if (left().deadlineMs < ANSWER_MS) throw new IndeterminateError("no time is left to release a lock");
      try {
        await lock.release();
        return;
      } catch (error) {
        if (!(error instanceof UnavailableError || error instanceof IndeterminateError)) throw error;
        await clock.sleep(ms(1));
      }
    }
  }

  const hurriedMs = number % 4 === 0 ? Infinity : HURRIED_MS;
  try {
    let last: Lock | null = null;
    for (let turn = 0; turn < TURNS && left().deadlineMs > TURN_MS; turn++) {
      const lock = await take(hurriedMs);
      must(lock !== undefined, `"${name}" was free after ${turn} releases, and could not be taken`);
      const [before, token] = [last?.token ?? -1, lock?.token ?? -1];
      must(before < token, `"${name}" had the token ${before}, and then ${token}`);
      if (last !== null) {
        await giveBack(last);
        must(lock?.isHeld() === true, `"${name}" was lost when its last holder released it again`);
        const another = await take();
        must(another === undefined, `"${name}" was taken while it was held`);
      }
      await clock.sleep(ms(WORK_MS));
      last = lock as Lock;
      await giveBack(last);
    }
  } catch (error) {
    // Nobody knows whether whoever was in a hurry has the lock.
    if (hurriedMs === Infinity || !(error instanceof IndeterminateError)) throw error;
  } finally {
    for (const lock of taken) releaseLater(lock);
  }
}
