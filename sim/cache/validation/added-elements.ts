import type { History, Operation } from "../../engine/contract/history.ts";

/**
 * How many elements clients added to a set with a confirmation, and how many of them are missing in the end.
 */
export interface AddedElements {
  readonly acknowledged: number;
  readonly lost: number;
}

/**
 * Evaluates a set that clients keep in one key. To add an element, a client reads the set and writes it back
 * with the new element, by a get and a set or by compareAndSet. So a written value stands for its own element
 * and everything that its client had read. The elements in the set at the end are those found by following
 * these reads backwards from the last value. A client whose read fails continues with what it knows.
 *
 * @param settleUs reads from this time on show the final value; the last one that found a value counts
 */
export function addedToOneKey(history: History, settleUs: number): AddedElements {
  const ordered = history.toSorted((a, b) => a.returnUs - b.returnUs);
  /** By written value: the value that its writer had read. */
  const bases = new Map<string, string | null>();
  const known = new Map<string, string>();
  const acknowledged: string[] = [];
  let last: string | null = null;
  for (const operation of ordered) {
    const { client, kind, value, result } = operation;
    if (kind === "get" && result === "ok" && value !== null) {
      if (operation.callUs >= settleUs) last = value;
      else known.set(client, value);
    }
    if (!mayWrite(operation) || value === null) continue;
    bases.set(value, kind === "compareAndSet" ? (operation.expected ?? null) : (known.get(client) ?? null));
    if (kind === "set" && result === "ok") known.set(client, value);
    if (result === "ok") acknowledged.push(value);
  }

  const left = new Set<string>();
  for (
    let value: string | null = last;
    value !== null && !left.has(value);
    value = bases.get(value) ?? null
  ) {
    left.add(value);
  }
  return {
    acknowledged: acknowledged.length,
    lost: acknowledged.filter((value) => !left.has(value)).length,
  };
}

function mayWrite({ kind, result, effect, expected }: Operation): boolean {
  if (result === "fail") return false;
  if (kind === "set") return true;
  return kind === "compareAndSet" && (result === "ok" ? effect === "wrote" : (expected ?? null) !== null);
}
