import { BriefMap } from "../../base/brief-map.ts";
import type { Hooks } from "../../base/hooks.ts";
import type { Operation } from "../../replication/operation.ts";

/** One after the other for each key: those who would change the same key through the same node need not outbid each other. */
export interface Turns {
  /** Resolves when it is the operation's turn, which ends with the operation. Whoever has the turn goes on at once. */
  take(operation: Operation): Promise<void> | null;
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
    const waiting = lines.get(key)?.waiting ?? [];
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      if (next.begin === null) continue;
      next.begin();
      return;
    }
    lines.delete(key);
  }

  return {
    isFree: (key) => !lines.has(key),
    take(operation) {
      const { key, context } = operation;
      const line = lines.get(key);
      if (line === undefined) {
        lines.set(key, { holder: operation, waiting: null });
        context.defer(() => pass(key));
        return null;
      }
      // A get that looks again may have to change the key again.
      if (line.holder === operation) return null;
      return new Promise((resolve) => {
        const one: Waiting = {
          begin() {
            line.holder = operation;
            context.defer(() => pass(key));
            resolve();
          },
        };
        line.waiting ??= [];
        line.waiting.push(one);
        context.defer(() => {
          one.begin = null;
        });
      });
    },
  };
}
