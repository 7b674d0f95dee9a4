/** Locks that only one client uses: what becomes of them when they are released, once or several times. */
import { ms } from "@phyxius/clock";
import { IndeterminateError, type Lock, UnavailableError } from "../../../../src/index.ts";
import { ANSWER_MS, type ApiCall, failKnown, must, repeated } from "./api-call.ts";

/** More than any run takes, so nobody gets a lock that was not released. */
const LASTING_MS = 3_600_000;
/** Often too little while a machine is silent, so the release fails. */
const HURRIED_MS = 20;
/** How often it is taken, for how long, and how much time that needs at least. */
const TURNS = 5;
const WORK_MS = 30;
const TURN_MS = 100;

/** A lock is released, again if that has failed. Then others may have it, whatever its last holder does. */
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
    for (const lock of taken) void lock.release().catch(failKnown);
  }
}
