import { type Call, canonicalText } from "../models/call.ts";
import { ENTRY_BYTES, OBJECT_BYTES, stringBytes, tableBytes } from "./held-bytes.ts";

/**
 * A sequential model whose states and calls are numbered. Transitions are memoized, so a search handles only
 * integers.
 */
export interface Automaton {
  readonly initial: number;
  /** Interns a call: equal calls get the same number. */
  callNumber(call: Call): number;
  /** Whether a call is read-only in every state. */
  isQuery(call: number): boolean;
  /** The state after a call, or {@link ILLEGAL}. */
  step(state: number, call: number): number;
  /** Formats a state for a message. */
  describe(state: number): string;
  /** The estimated memory of the states and transitions seen so far, in bytes; see held-bytes.ts. */
  heldBytes(): number;
}

export const ILLEGAL = -1;

interface Behavior<State> {
  readonly queries: readonly string[];
  step(state: State, call: Call): State | undefined;
  identify(state: State): string;
}

/** @param condense maps indistinguishable states to one representative */
export function createAutomaton<State>(
  spec: Behavior<State>,
  initial: State,
  condense: (state: State) => State = (state) => state,
): Automaton {
  const states: State[] = [];
  const stateNumbers = new Map<string, number>();
  const calls: Call[] = [];
  const callNumbers = new Map<string, number>();
  /** Indexed by call and then by state, because there are few calls but may be millions of states. */
  const transitions: Map<number, number>[] = [];
  let bytes = 0;

  function numberOf(state: State): number {
    const identity = spec.identify(state);
    const known = stateNumbers.get(identity);
    if (known !== undefined) return known;
    stateNumbers.set(identity, states.length);
    // Estimate the size of a state from the length of its identity string, assuming one pointer per few
    // characters.
    bytes += ENTRY_BYTES + 2 * OBJECT_BYTES + stringBytes(identity.length) + 4 * identity.length;
    return states.push(state) - 1;
  }

  return {
    initial: numberOf(initial),
    callNumber(call) {
      const { f, input, output, isAnswered } = call;
      const identity = `${f} ${canonicalText(input)} ${isAnswered ? canonicalText(output) : "?"}`;
      const known = callNumbers.get(identity);
      if (known !== undefined) return known;
      callNumbers.set(identity, calls.length);
      transitions.push(new Map());
      return calls.push(call) - 1;
    },
    isQuery: (call) => spec.queries.includes((calls[call] as Call).f),
    step(state, call) {
      const row = transitions[call] as Map<number, number>;
      const known = row.get(state);
      if (known !== undefined) return known;
      const next = spec.step(states[state] as State, calls[call] as Call);
      const number = next === undefined ? ILLEGAL : numberOf(condense(next));
      row.set(state, number);
      bytes += ENTRY_BYTES;
      return number;
    },
    describe: (state) => spec.identify(states[state] as State),
    heldBytes: () => tableBytes(states.length, bytes),
  };
}
