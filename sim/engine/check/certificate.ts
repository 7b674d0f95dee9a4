import type { Operation } from "../contract/history.ts";

/** Removes duplicate operations and sorts the rest by call time, for display in a counterexample. */
export function inTimeOrder<O extends Operation>(operations: readonly O[]): O[] {
  return [...new Set(operations)].sort(compareByTime);
}

/** Orders by call time, then return time, then id, so that ties never depend on the order of the input. */
export function compareByTime(a: Operation, b: Operation): number {
  if (a.callUs !== b.callUs) return a.callUs - b.callUs;
  if (a.returnUs !== b.returnUs) return a.returnUs < b.returnUs ? -1 : 1;
  return a.id < b.id ? -1 : a.id > b.id ? 1 : 0;
}
