/** The state of the whole cluster between two steps, and which steps can follow. */
import { type ClientsState, createClientsStates } from "./clients-state.ts";
import type { Fingerprint } from "./fingerprints.ts";
import type { Call, Scope } from "./step.ts";
import type { Input, MachineState, Transition, Transitions } from "./transitions.ts";

export interface ClusterState extends Fingerprint {
  readonly machines: readonly MachineState[];
  /** Without the messages that can no longer change anything. */
  readonly underWay: readonly Input[];
  readonly clients: ClientsState;
}

export interface StateSpace {
  readonly first: ClusterState;
  /** What can happen next. None at the end of an order. */
  inputsOf(state: ClusterState): readonly Input[];
  after(state: ClusterState, input: Input, transition: Transition): ClusterState;
  /** Where a call goes in this state. */
  inputOf(state: ClusterState, call: Call): Input;
}

/** Whether a message is an answer that nobody awaits, or a read that would get such an answer. */
export function isNeedless({ purpose }: Input, machines: readonly MachineState[]): boolean {
  if (purpose === null) return false;
  const { parts, awaited } = machines[purpose.asker] as MachineState;
  return parts !== null && !awaited.includes(purpose.request);
}

export function createStateSpace(scope: Scope, transitions: Transitions): StateSpace {
  const { first, afterCall, afterAnswers } = createClientsStates(scope, transitions.fingerprint);
  const crashes = scope.crashing === null ? [] : [transitions.crash(scope.machines.indexOf(scope.crashing))];
  const callInputs = new Map(
    scope.calls.map((call) => [
      call,
      scope.machines.map((_, to) => transitions.call(to, call.id, call.content)),
    ]),
  );

  function inputOf({ machines }: ClusterState, call: Call): Input {
    const home = scope.machines.indexOf(call.machine);
    const to = machines[home]?.isDown === true ? (home + 1) % machines.length : home;
    return callInputs.get(call)?.[to] as Input;
  }

  return {
    first: clusterState(transitions.first, crashes, first),
    inputOf,
    inputsOf(state) {
      const { machines, underWay, clients } = state;
      // A machine that is down does the same whenever something arrives, and the others learn of that at once.
      const urgent = underWay.find(({ kind, to }) => kind === "reset" || machines[to]?.isDown);
      if (urgent !== undefined) return [urgent];
      // Calls come last, so that orders with more constraints come first.
      return clients.calls.length === 0
        ? underWay
        : [...underWay, ...clients.calls.map((call) => inputOf(state, call))];
    },
    after(state, input, transition) {
      const machines = state.machines.slice();
      machines[input.to] = transition.state;
      const taken = state.underWay.indexOf(input);
      const underWay = state.underWay.filter((each, at) => at !== taken && !isNeedless(each, machines));
      for (const each of transition.sent) if (!isNeedless(each, machines)) underWay.push(each);
      const called = input.call === null ? state.clients : afterCall(state.clients, input);
      return clusterState(
        machines,
        underWay,
        transition.answers.size === 0 ? called : afterAnswers(called, transition),
      );
    },
  };
}

function clusterState(
  machines: readonly MachineState[],
  underWay: readonly Input[],
  clients: ClientsState,
): ClusterState {
  let { high, low } = clients;
  for (const part of machines) {
    high = (high + part.high) | 0;
    low = (low + part.low) | 0;
  }
  for (const part of underWay) {
    high = (high + part.high) | 0;
    low = (low + part.low) | 0;
  }
  return { high, low, machines, underWay, clients };
}
