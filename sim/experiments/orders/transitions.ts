/**
 * A table of the machine transitions that runs have shown: for a state and an input, the next state and the
 * outputs. The search explores interleavings with these transitions, and needs a run only for one that it
 * does not know yet.
 */
import type { MessageRole } from "../../engine/contract/memory.ts";
import { memoized } from "../../engine/kernel/collections.ts";
import { createFingerprints, type StateFingerprint } from "./fingerprints.ts";
import type { MoveOutput, OrderMove } from "./move.ts";

/**
 * An event that can happen to a machine. Inputs are interned, so equal ones are the same object. Machines are
 * identified by index.
 */
export interface MachineInput extends StateFingerprint {
  readonly kind: MoveOutput["kind"] | "call" | "crash";
  readonly to: number;
  readonly call: string | null;
  /**
   * The request that this input belongs to. The input has no effect once the requesting machine stops
   * awaiting responses to it.
   */
  readonly purpose: { readonly asker: number; readonly request: number } | null;
  readonly isRequest: boolean;
}

/** The state of one machine. States are interned, so equal ones are the same object. */
export interface MachineState extends StateFingerprint {
  readonly machine: number;
  readonly isDown: boolean;
  readonly awaited: readonly number[];
  /** The client calls that the machine has received, in order. */
  readonly calls: readonly { readonly input: MachineInput; readonly isOpen: boolean }[];
  /**
   * The machine's state, split into the part that answers requests (`kept`) and the part that tracks its own
   * operations (`own`). Null if the system does not expose its state through `recall`.
   */
  readonly parts: { readonly kept: ServingState; readonly own: OperationsState } | null;
  readonly next: Map<MachineInput, Transition>;
}

export interface Transition {
  readonly state: MachineState;
  readonly sent: readonly MachineInput[];
  readonly answers: ReadonlyMap<string, string>;
}

/**
 * The part of a machine's state that determines its responses to requests. `served` remembers the result of
 * each request that left the rest of the state unchanged.
 */
interface ServingState {
  readonly served: Map<
    MachineInput,
    { readonly kept: ServingState; readonly sent: readonly MachineInput[] } | null
  >;
}

/**
 * The part of a machine's state that tracks the client operations that it runs. `states` maps the rest of the
 * state to the combined machine state.
 */
interface OperationsState {
  readonly states: Map<ServingState, MachineState>;
}

const NO_ANSWERS: ReadonlyMap<string, string> = new Map();

export class Transitions {
  size = 0;
  readonly fingerprint = createFingerprints();
  /** The state of each machine before the first move. */
  readonly first: readonly MachineState[];
  /** The state of each machine after a crash that loses all of its memory. */
  private readonly emptied: readonly MachineState[];
  private readonly machines: readonly string[];
  private readonly inputs = new Map<string, MachineInput>();
  private readonly servingStates = new Map<string, ServingState>();
  private readonly operationsStates = new Map<string, OperationsState>();

  constructor(machines: readonly string[]) {
    this.machines = machines;
    this.first = machines.map((_, machine) => this.blank(machine, false));
    this.emptied = machines.map((_, machine) => this.blank(machine, true));
  }

  call(to: number, id: string, content: string): MachineInput {
    return this.inputOf("call", to, content, { call: id });
  }

  crash(to: number): MachineInput {
    return this.inputOf("crash", to, "");
  }

  /** Looks up a transition. Returns undefined if no run has shown it yet. */
  find(state: MachineState, input: MachineInput): Transition | undefined {
    return state.next.get(input) ?? this.servedBefore(state, input);
  }

  /**
   * Records the transition that one move of a run showed. Returns null if it conflicts with an earlier
   * transition for the same state and input.
   */
  learn(before: MachineState, input: MachineInput, move: OrderMove): Transition | null {
    const state = this.stateAfter(before, input, move);
    const sent = move.sent.map((each, at) => this.arrivalOf(before.machine, each, `${nameOf(state)} ${at}`));
    const shown = { state, sent, answers: move.answers };
    const known = this.find(before, input);
    if (known !== undefined) return areSame(known, shown) ? known : null;
    if (input.isRequest && before.parts !== null && state.parts !== null) {
      const { served } = before.parts.kept;
      const isApart = state.parts.own === before.parts.own;
      if (!served.has(input)) served.set(input, isApart ? { kept: state.parts.kept, sent } : null);
    }
    return this.keep(before, input, shown);
  }

  private inputOf(
    kind: MachineInput["kind"],
    to: number,
    key: string,
    fields: Partial<MachineInput> = {},
  ): MachineInput {
    return memoized(this.inputs, `${kind} ${to} ${key}`, () => {
      const { call = null, purpose = null, isRequest = false } = fields;
      const { high, low } = this.fingerprint();
      return { high, low, kind, to, call, purpose, isRequest };
    });
  }

  /**
   * Returns the input with which one machine's output arrives at its destination.
   * @param origin identifies the input if the output's content is unknown
   */
  private arrivalOf(
    from: number,
    { kind, to: name, content, exchange }: MoveOutput,
    origin: string,
  ): MachineInput {
    const to = this.machines.indexOf(name);
    const isRequest = exchange !== null && exchange.role !== "answer";
    return this.inputOf(kind, to, `${from} ${content ?? origin}`, {
      purpose: purposeOf(exchange, from, to),
      isRequest,
    });
  }

  private createState(fields: Omit<MachineState, keyof StateFingerprint | "next">): MachineState {
    const { machine, isDown, awaited, calls, parts } = fields;
    const { high, low } = this.fingerprint();
    return { high, low, machine, isDown, awaited, calls, parts, next: new Map() };
  }

  private blank(machine: number, isDown: boolean): MachineState {
    return this.createState({ machine, isDown, awaited: [], calls: [], parts: null });
  }

  private stateAfter(
    before: MachineState,
    input: MachineInput,
    { memory, answers }: OrderMove,
  ): MachineState {
    const { machine } = before;
    if (before.isDown) return before;
    const isCrash = input.kind === "crash";
    if (isCrash && before.parts !== null) return this.emptied[machine] as MachineState;
    if (isCrash || memory === null) return before.next.get(input)?.state ?? this.blank(machine, isCrash);
    const calls = [...before.calls, ...(input.kind === "call" ? [{ input, isOpen: true }] : [])].map(
      (each) => (answers.has(each.input.call ?? "") ? { ...each, isOpen: false } : each),
    );
    const callsText = calls.map((each) => `${nameOf(each.input)} ${each.isOpen}`).join();
    const kept = memoized(this.servingStates, `${machine} ${memory.kept}`, () => ({ served: new Map() }));
    const own = memoized(this.operationsStates, `${machine} ${callsText} ${memory.own}`, () => ({
      states: new Map(),
    }));
    const fields = { machine, isDown: false, awaited: memory.awaited, calls, parts: { kept, own } };
    return memoized(own.states, kept, () => this.createState(fields));
  }

  /**
   * Derives a transition without running the system, if the machine has served the same request before while
   * the request-serving part of its state (`kept`) was the same. The state of the machine's own operations
   * does not affect its response.
   */
  private servedBefore(state: MachineState, input: MachineInput): Transition | undefined {
    const served = state.parts?.kept.served.get(input);
    if (state.parts === null || served === undefined || served === null) return undefined;
    const { own } = state.parts;
    const { kept, sent } = served;
    const after = memoized(own.states, kept, () => this.createState({ ...state, parts: { kept, own } }));
    return this.keep(state, input, { state: after, sent, answers: NO_ANSWERS });
  }

  private keep(state: MachineState, input: MachineInput, transition: Transition): Transition {
    this.size++;
    state.next.set(input, transition);
    return transition;
  }
}

function nameOf({ high, low }: StateFingerprint): string {
  return `${high}/${low}`;
}

function purposeOf(exchange: MessageRole | null, from: number, to: number): MachineInput["purpose"] {
  if (exchange === null || exchange.role === "request") return null;
  return { asker: exchange.role === "read" ? from : to, request: exchange.request };
}

function areSame(a: Transition, b: Transition): boolean {
  return (
    a.state === b.state &&
    a.sent.length === b.sent.length &&
    a.sent.every((input, at) => input === b.sent[at]) &&
    a.answers.size === b.answers.size &&
    [...a.answers].every(([id, answer]) => b.answers.get(id) === answer)
  );
}
