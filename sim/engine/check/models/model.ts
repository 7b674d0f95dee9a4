import type { Dialect } from "../formats/dialect.ts";
import { HistoryProblem } from "../formats/history-problem.ts";
import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { type Automaton, createAutomaton } from "../model-search/automaton.ts";
import { type Call, callOf } from "./call.ts";

/**
 * The sequential specification of one object. If operations have keys, each key is a separate object, because
 * linearizability is local (Herlihy and Wing 1990).
 */
export interface ModelSpec<State> {
  readonly name: string;
  /** A one-line description for `--help`. */
  readonly summary: string;
  /** Maps each operation name that a history may use to the name that `step` receives. */
  readonly names: Readonly<Record<string, string>>;
  /** True for a register, which the fast zone algorithm can check if its written values are unique. */
  readonly isRegister?: boolean;
  /** The read-only operations. One of these without a response carries no information and is dropped. */
  readonly queries: readonly string[];
  /** @param given the initial value that the user supplied, or undefined for the default */
  initial(given: Data | undefined): State;
  /**
   * Converts an operation to a call, or returns null to drop it. By default, failed operations are dropped
   * and all others are taken as recorded.
   */
  prepare?(operation: RecordedOperation, f: string, dialect: Dialect): Call | null;
  /** Returns the state after the call, or undefined if the call or its output is impossible in this state. */
  step(state: State, call: Call): State | undefined;
  /**
   * Returns a function that merges states which no call of this history can ever distinguish, to shrink the
   * search.
   *
   * @param calls all calls in the history
   */
  condense?(calls: readonly Call[]): (state: State) => State;
  /** A short, readable string that is equal for two states if and only if they are equal. */
  identify(state: State): string;
  /**
   * When the model is guessed: whether the values in a history with matching operation names also fit this
   * model.
   */
  fits?(operations: readonly RecordedOperation[]): boolean;
  /** The value that a call observed, if any. It is used to suggest an initial value after a violation. */
  found?(call: Call): Data | undefined;
  /**
   * Finds a response that is wrong in every order, such as a value that nobody wrote. If this returns null, a
   * search decides.
   */
  findFlaw?(calls: readonly PlacedCall[], initial: State): Flaw | null;
}

/** A call with its positions in the sequence of all calls and returns; see `RecordedOperation`. */
export interface PlacedCall {
  readonly call: Call;
  readonly callAt: number;
  readonly returnAt: number;
}

export interface Flaw {
  /** The index of the offending call. */
  readonly call: number;
  /**
   * What is wrong with the call, as a phrase to print after the call's description, such as "lists 5 twice".
   */
  readonly what: string;
}

/** A model with its state type erased, so that different models can share a list. */
export interface Model {
  readonly name: string;
  readonly summary: string;
  readonly names: Readonly<Record<string, string>>;
  readonly isRegister: boolean;
  /** @throws HistoryProblem if the model does not support the operation or its values */
  prepare(operation: RecordedOperation, dialect: Dialect): Call | null;
  /**
   * Creates an automaton, which numbers states and calls as it encounters them.
   *
   * @param calls all calls that it will be given, if they are known in advance
   */
  start(initial: Data | undefined, calls?: readonly Call[]): Automaton;
  fits(operations: readonly RecordedOperation[]): boolean;
  /** The read-only operations, under the names that `step` receives. */
  readonly queries?: readonly string[];
  found?(call: Call): Data | undefined;
  findFlaw?(calls: readonly PlacedCall[], initial: Data | undefined): Flaw | null;
}

export function defineModel<State>(spec: ModelSpec<State>): Model {
  const { name, summary, names, queries } = spec;
  return {
    name,
    summary,
    names,
    isRegister: spec.isRegister ?? false,
    prepare(operation, dialect) {
      const f = Object.hasOwn(names, operation.f) ? names[operation.f] : undefined;
      if (f === undefined) {
        const known = Object.keys(names).join(", ");
        throw new HistoryProblem(
          operation.line,
          `the model ${name} has no operation "${operation.f}", only ${known}`,
        );
      }
      if (operation.result === "indeterminate" && queries.includes(f)) return null;
      if (spec.prepare !== undefined) return spec.prepare(operation, f, dialect);
      return operation.result === "fail" ? null : callOf(operation, f);
    },
    start: (initial, calls) =>
      createAutomaton(spec, spec.initial(initial), calls === undefined ? undefined : spec.condense?.(calls)),
    fits: (operations) => spec.fits?.(operations) ?? true,
    queries,
    found: (call) => spec.found?.(call),
    findFlaw: (calls, initial) => spec.findFlaw?.(calls, spec.initial(initial)) ?? null,
  };
}
