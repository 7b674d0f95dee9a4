/**
 * What clients have seen between two steps. Consistency depends on their answers, and on which of these came before which calls.
 *
 * If an operation ended before another one was called, it must take effect first. A history with more of these constraints is harder
 * to get right. So a state needs no search if the same one with more constraints has had it, and the fingerprint leaves them out.
 */
import { memoized } from "../../engine/kernel/collections.ts";
import type { Fingerprint } from "./fingerprints.ts";
import { OPERATIONS_MAX } from "./scope.ts";
import type { Call, Scope } from "./step.ts";
import type { Input, Transition } from "./transitions.ts";

export interface ClientsState extends Fingerprint {
  /** By index of the call. Null until it is made, and empty until it is answered. */
  readonly answers: readonly (string | null)[];
  /** A bit for each pair of operations of which the first had ended when the second was called. */
  readonly precedence: number;
  /** Those that may be made now. */
  readonly calls: readonly Call[];
  readonly next: Map<Input | Transition, ClientsState>;
}

export interface ClientsStates {
  readonly first: ClientsState;
  readonly afterCall: (before: ClientsState, input: Input) => ClientsState;
  readonly afterAnswers: (before: ClientsState, transition: Transition) => ClientsState;
}

const OPEN = "";

export function createClientsStates(scope: Scope, createFingerprint: () => Fingerprint): ClientsStates {
  const states = new Map<string, ClientsState>();
  const fingerprints = new Map<string, Fingerprint>();

  function stateOf(answers: ClientsState["answers"], precedence: number): ClientsState {
    const key = JSON.stringify([answers, precedence]);
    return memoized(states, key, () => {
      const { high, low } = memoized(
        fingerprints,
        scope.isExact ? key : JSON.stringify(answers),
        createFingerprint,
      );
      const hasRoom = answers.filter((answer) => answer === OPEN).length < scope.atOnce;
      const calls = hasRoom ? scope.calls.filter((_, at) => answers[at] === null) : [];
      return { high, low, answers, precedence, calls, next: new Map() };
    });
  }

  return {
    first: stateOf(
      scope.calls.map(() => null),
      0,
    ),
    afterCall: ({ answers, precedence, next }, input) =>
      memoized(next, input, () => {
        const place = scope.calls.findIndex(({ id }) => id === input.call);
        const ended = answers.reduce(
          (bits, answer, at) => (answer === null || answer === OPEN ? bits : bits | (1 << at)),
          0,
        );
        return stateOf(answers.with(place, OPEN), precedence | (ended << (place * OPERATIONS_MAX)));
      }),
    afterAnswers: ({ answers, precedence, next }, transition) =>
      memoized(next, transition, () =>
        stateOf(
          scope.calls.map(({ id }, at) => transition.answers.get(id) ?? answers[at] ?? null),
          precedence,
        ),
      ),
  };
}
