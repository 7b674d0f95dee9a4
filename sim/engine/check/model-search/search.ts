import { memoized } from "../../kernel/collections.ts";
import type { Automaton } from "./automaton.ts";

export interface SearchProblem {
  readonly automaton: Automaton;
  /** The operations in call order. */
  readonly operations: readonly SearchedOperation[];
}

export interface SearchedOperation {
  readonly call: number;
  readonly callAt: number;
  /**
   * The position of the return. `Infinity` for an indeterminate operation, which may take effect at any time
   * after its call, or never.
   */
  readonly returnAt: number;
}

export type SearchOutcome =
  | { readonly kind: "linearizable" }
  | {
      readonly kind: "violation";
      /** The operation that cannot be linearized: no order of those before its return makes it legal. */
      readonly operation: number;
      /**
       * Some of the states that the object may have been in before that operation, in the order in which they
       * were found.
       */
      readonly states: readonly number[];
      readonly stateCount: number;
    };

/** A deterministic search that can be paused and resumed. */
export interface Search {
  readonly steps: number;
  /**
   * How far the search has come: the operation whose return it has reached, and how many candidate
   * linearizations it holds.
   */
  readonly progress: { readonly operation: number; readonly size: number };
  /** The estimated memory of the search, without that of the automaton; see held-bytes.ts. */
  heldBytes(): number;
  /**
   * Continues until the outcome is known. Returns null if it takes about `stepsMax` more steps first, or
   * `isFull` returns true.
   */
  advance(stepsMax: number, isFull?: () => boolean): SearchOutcome | null;
}

export const STATES_SHOWN_MAX = 8;

export function isOptional({ returnAt }: SearchedOperation): boolean {
  return returnAt === Number.POSITIVE_INFINITY;
}

/**
 * Groups the indeterminate operations into kinds, one for each distinct call. Those of one kind are
 * interchangeable once they have been called, so a search only needs to count how many took effect.
 *
 * @returns the kind of each operation, or -1 for a completed one
 */
export function optionalKinds(operations: readonly SearchedOperation[]): {
  readonly kinds: readonly number[];
  /** For each group of interchangeable operations, the `call` value that they share. */
  readonly calls: readonly number[];
} {
  const byCall = new Map<number, number>();
  const kinds = operations.map((operation) =>
    isOptional(operation) ? memoized(byCall, operation.call, () => byCall.size) : -1,
  );
  return { kinds, calls: [...byCall.keys()] };
}
