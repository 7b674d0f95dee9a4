/**
 * Writes that do not depend on what is there. Those that wait for the same key at the same node are decided on together: the last
 * one is stored, and the others are over with it, as if each had been made just before the next.
 */
import { BriefMap } from "../../base/brief-map.ts";
import { CacheError, IndeterminateError, StoreFullError } from "../../base/errors.ts";
import type { Hooks } from "../../base/hooks.ts";
import type { CacheRecord } from "../../base/record.ts";
import type { Operation } from "../../replication/operation.ts";
import type { Decide } from "./changes.ts";
import { keyText } from "../../base/key-names.ts";

/**
 * Resolves when it is decided on.
 *
 * @param next called when the write is made
 */
export type Put = (operation: Operation, next: Write["next"]) => Promise<void>;

interface Write {
  readonly operation: Operation;
  readonly next: () => Pick<CacheRecord, "value" | "expireAtMs">;
}

interface Follower extends Write {
  /** Who has given up has not written anything, unless it was too late for that. */
  isGone: boolean;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/** Writes of one key that are decided on together. */
interface Batch {
  followers: Follower[];
  /** The last of them, once nobody can join any more. */
  chosen: Write | null;
}

export function createPuts(
  { change }: { readonly change: (operation: Operation, decide: Decide<void>) => Promise<void> },
  hooks: Pick<Hooks, "holds"> = {},
): Put {
  /** By key. */
  const open = new BriefMap<string, Batch>();
  hooks.holds?.("writes that others may join", () => open.size);

  function follow(batch: Batch, { operation, next }: Write): Promise<void> {
    return new Promise((resolve, reject) => {
      const follower: Follower = { operation, next, isGone: false, resolve, reject };
      batch.followers.push(follower);
      operation.context.defer(() => {
        follower.isGone = true;
      });
    });
  }

  function close(key: string, batch: Batch, first: Write): Write {
    if (batch.chosen !== null) return batch.chosen;
    open.delete(key);
    batch.chosen = first;
    for (const follower of batch.followers) {
      if (follower.isGone) continue;
      follower.operation.mayHaveHappened = true;
      batch.chosen = follower;
    }
    return batch.chosen;
  }

  /** Whoever was to write for all of them could not. */
  function leave(key: string, batch: Batch, error: unknown): void {
    const { chosen, followers } = batch;
    if (chosen === null && open.get(key) === batch) open.delete(key);
    if (followers.length === 0) return;
    const left = followers.filter(({ isGone }) => !isGone);
    batch.followers = [];
    if (chosen === null) {
      for (const { operation, next, resolve, reject } of left) put(operation, next).then(resolve, reject);
      return;
    }
    for (const { reject } of left) reject(error instanceof CacheError ? error : lostSight(key));
  }

  /** There is no room for the one that was chosen, and nothing was sent. The others may fit, and try again without it. */
  function leaveOut({ chosen, followers }: Batch, error: StoreFullError): void {
    for (const follower of followers) {
      const { operation, next, resolve, reject } = follower;
      operation.mayHaveHappened = false;
      if (follower === chosen) reject(error);
      else if (!follower.isGone) put(operation, next).then(resolve, reject);
    }
  }

  function put(operation: Operation, next: Write["next"]): Promise<void> {
    const write: Write = { operation, next };
    const batch = open.get(operation.key);
    return batch === undefined ? lead(write) : follow(batch, write);
  }

  async function lead(first: Write): Promise<void> {
    const { operation } = first;
    const { key } = operation;
    const batch: Batch = { followers: [], chosen: null };
    open.set(key, batch);
    // An operation that is cut off hears nothing more.
    operation.context.defer(() => leave(key, batch, null));
    try {
      await change(operation, () => {
        const chosen = close(key, batch, first);
        const { value, expireAtMs } = chosen.next();
        return { next: { value, expireAtMs, operation: chosen.operation.number }, result: undefined };
      });
    } catch (error) {
      const isOthers = batch.chosen !== null && batch.chosen !== first;
      if (isOthers && error instanceof StoreFullError && !operation.mayHaveHappened) {
        leaveOut(batch, error);
        batch.followers = [];
        // By itself, since it has the turn that others wait for.
        await change(operation, () => ({ next: first.next(), result: undefined }));
        return;
      }
      leave(key, batch, error);
      throw error;
    }
    for (const { resolve } of batch.followers) resolve();
    batch.followers = [];
    // The tables of `open` may keep the batch for a while, and with it whatever the write had.
    batch.chosen = null;
  }

  return put;
}

function lostSight(key: string): IndeterminateError {
  return new IndeterminateError(
    `${keyText(key)} was to be written together with what others wrote at the same time, and that was not confirmed; it may have ` +
      "happened, so read before you rely on it",
    null,
  );
}
