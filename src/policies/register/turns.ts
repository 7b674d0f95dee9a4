import { BriefMap } from "../../base/brief-map.ts";
import type { Hooks } from "../../base/hooks.ts";
import type { Operation } from "../../replication/operation.ts";

/**
 * A lock for each key, so that operations on the same node change it one at a time instead of outbidding each
 * other.
 */
export interface Turns {
  /**
   * Acquires the lock of the operation's key, and holds it until the operation ends. Returns null if the lock
   * is available at once, and otherwise a promise.
   */
  take(operation: Operation): Promise<void> | null;
  /** Acquires the key's lock if it is free. The caller must release it with `pass`. */
  takeIfFree(key: string, operation: Operation): boolean;
  /**
   * Waits for the key's lock, which another operation holds, and calls `begin` once it is acquired. Returns a
   * function that cancels the wait.
   */
  wait(key: string, operation: Operation, begin: () => void): () => void;
  pass(key: string): void;
  readonly isFree: (key: string) => boolean;
}

interface TurnWaiter {
  /** Null once the wait has been cancelled. */
  begin: (() => void) | null;
}

interface TurnQueue {
  holder: Operation;
  /** Null until an operation has to wait. */
  waiting: TurnWaiter[] | null;
}

export function createTurns(hooks: Pick<Hooks, "holds"> = {}): Turns {
  const lines = new BriefMap<string, TurnQueue>();
  hooks.holds?.("keys that are being changed", () => lines.size);

  function pass(key: string): void {
    const waiting = lines.get(key)?.waiting;
    for (let next = waiting?.shift(); next !== undefined; next = waiting?.shift()) {
      if (next.begin === null) continue;
      next.begin();
      return;
    }
    lines.delete(key);
  }

  function takeIfFree(key: string, holder: Operation): boolean {
    if (lines.has(key)) return false;
    lines.set(key, { holder, waiting: null });
    return true;
  }

  function wait(key: string, operation: Operation, begin: () => void): () => void {
    const line = lines.get(key) as TurnQueue;
    const one: TurnWaiter = {
      begin() {
        line.holder = operation;
        begin();
      },
    };
    (line.waiting ??= []).push(one);
    return () => void (one.begin = null);
  }

  return {
    isFree: (key) => !lines.has(key),
    takeIfFree,
    wait,
    pass,
    take(operation) {
      const { key, context } = operation;
      if (takeIfFree(key, operation)) {
        context.defer(() => pass(key));
        return null;
      }
      // The key's lock is reentrant, because a get that retries may have to change the key again.
      if (lines.get(key)?.holder === operation) return null;
      return new Promise((resolve) => {
        const giveUp = wait(key, operation, () => {
          context.defer(() => pass(key));
          resolve();
        });
        context.defer(giveUp);
      });
    },
  };
}
