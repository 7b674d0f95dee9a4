/**
 * Reads of one key that wait at the same node are answered together.
 *
 * A read has to see every write that was acknowledged before it began. So it cannot take part in a question that is under way: a
 * replica may have answered that before it confirmed such a write. But it can wait for the end of it, together with all others that
 * come, and then one question serves them all. It is asked after each of them has begun, and answered before any of them ends,
 * so each could have asked it itself.
 */
import { type Clock, inBackground, type TimerHandle } from "@phyxius/clock";
import type { Hooks } from "../../base/hooks.ts";
import type { Operation } from "../../replication/operation.ts";
import { after } from "../../base/timers.ts";

interface Reader<Answer> {
  /** Null once it has given up. */
  operation: Operation | null;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: unknown) => void;
}

/** Questions about one key. */
interface Line<Answer> {
  /** How many are under way. */
  asking: number;
  waiting: Reader<Answer>[];
  /** Ends the wait for an answer that does not come. */
  patience: TimerHandle | null;
}

/**
 * @param ask what each would do by itself
 * @param patienceMs nobody waits longer than that for the answer to others
 */
export function createSharedReads<Answer>(
  clock: Clock,
  patienceMs: number,
  ask: (operation: Operation) => Promise<Answer>,
  hooks: Pick<Hooks, "holds"> = {},
): (operation: Operation) => Promise<Answer> {
  const timers = inBackground(clock);
  const lines = new Map<string, Line<Answer>>();
  hooks.holds?.("keys that are being read", () => lines.size);

  function wait(operation: Operation, line: Line<Answer>): Promise<Answer> {
    line.patience ??= after(timers, patienceMs, () => askForAll(operation.key, line));
    return new Promise((resolve, reject) => {
      const reader: Reader<Answer> = { operation, resolve, reject };
      line.waiting.push(reader);
      operation.context.defer(() => {
        reader.operation = null;
      });
    });
  }

  /** One of those who wait asks for all of them. */
  function askForAll(key: string, line: Line<Answer>): void {
    line.patience?.cancel();
    line.patience = null;
    const readers = line.waiting.filter(({ operation }) => operation !== null);
    line.waiting = [];
    const [first, ...others] = readers;
    if (first !== undefined) {
      askFor(first.operation as Operation, line, others).then(first.resolve, first.reject);
    } else if (line.asking === 0) lines.delete(key);
  }

  async function askFor(
    operation: Operation,
    line: Line<Answer>,
    others: readonly Reader<Answer>[],
  ): Promise<Answer> {
    let isOver = false;
    /** Without an answer, the others still need one. */
    const end = (finish: Answer | null): void => {
      if (isOver) return;
      isOver = true;
      line.asking--;
      if (finish === null) line.waiting.unshift(...others);
      else for (const { resolve } of others) resolve(finish);
      askForAll(operation.key, line);
    };
    line.asking++;
    // An operation that is cut off hears nothing more.
    operation.context.defer(() => end(null));
    try {
      const asked = ask(operation);
      for (const other of others) if (other.operation !== null) showAsked(other.operation, operation);
      const answer = await asked;
      end(answer);
      return answer;
    } catch (error) {
      end(null);
      throw error;
    }
  }

  return (operation) => {
    // It ends as soon as too few replicas are there, and others may want to wait for them.
    if (!operation.waitsForGone) return ask(operation);
    const line = lines.get(operation.key);
    if (line !== undefined) return wait(operation, line);
    const first: Line<Answer> = { asking: 0, waiting: [], patience: null };
    lines.set(operation.key, first);
    return askFor(operation, first, []);
  };
}

/** If it comes to no end, its error names those who did not answer. What it has asked itself it must be able to give up. */
function showAsked(operation: Operation, by: Operation): void {
  if (operation.retries === null) operation.gather = by.gather;
}
