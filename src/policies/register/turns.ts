import { BriefMap } from "../../base/brief-map.ts";
import type { Hooks } from "../../base/hooks.ts";
import type { Operation } from "../../replication/operation.ts";

/** One after the other for each key: those who would change the same key through the same node need not outbid each other. */
export interface Turns {
  /** Resolves when it is the operation's turn, which ends with the operation. Whoever has the turn goes on at once. */
  take(operation: Operation): Promise<void> | null;
  /** For a part of an operation, which must `pass` the turn by itself. */
  takeIfFree(key: string, operation: Operation): boolean;
  /** The same for a key that is not free. Returns how to give up. */
  wait(key: string, operation: Operation, begin: () => void): () => void;
  pass(key: string): void;
  /** Nobody has a turn. */
  readonly isFree: (key: string) => boolean;
}

interface Waiting {
  /** Null once it has given up. */
  begin: (() => void) | null;
}

interface Line {
  /** Whose turn it is. */
  holder: Operation;
  /** Null for nobody. */
  waiting: Waiting[] | null;
}

export function createTurns(hooks: Pick<Hooks, "holds"> = {}): Turns {
  const lines = new BriefMap<string, Line>();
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
    const line = lines.get(key) as Line;
    const one: Waiting = {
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
      // A get that looks again may have to change the key again.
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
