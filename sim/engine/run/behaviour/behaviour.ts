import { finalize, fold, mixInt, mixString } from "../../kernel/mix.ts";
import type { SystemNote } from "../../contract/system-note.ts";

/** The coverage of a run: which faults, messages and states occurred. It can be merged with that of other runs. */
export interface Behaviour {
  /** The sorted names of everything that happened at least once, such as `fault/crash` or `state/health healthy>degraded`. */
  readonly features: readonly string[];
  /** How often each counted feature occurred, sorted by feature. */
  readonly counts: readonly (readonly [feature: string, count: number])[];
  /** Transitions of the cluster's abstract state, as 32-bit hashes in ascending order. See {@link BehaviourRecorder}. */
  readonly transitions: readonly number[];
}

export interface BehaviourRecorder {
  happened(feature: string): void;
  counted(feature: string, count: number): void;
  faultStarted(kind: string): void;
  faultStopped(kind: string): void;
  booted(machine: string, incarnation: number): void;
  crashed(machine: string): void;
  noted(machine: string, note: SystemNote): void;
  /** Records that a message of this kind was sent in the current state. */
  sent(kind: string): void;
  result(): Behaviour;
}

/** One machine's part of the cluster's abstract state. */
interface MachineState {
  isUp: boolean;
  /** 1 for its first incarnation, 2 for all later ones. */
  incarnation: number;
  /** The health status that this machine sees for each peer. */
  readonly health: Map<string, string>;
  /** The current state of each state machine that the system reports, by its name. */
  readonly aspects: Map<string, string>;
  hash: number;
}

/** Limits the transitions recorded per run, because a system may have an unbounded number of states. */
const TRANSITIONS_MAX = 4096;
const FEATURES_MAX = 1000;

/**
 * Tracks the abstract state of a cluster. For each machine, the state says whether it is up, whether it has restarted, how many
 * peers have each health status, and which states the system reports. It also contains the active faults. It has no machine
 * names, so runs that differ only in the roles of machines are equivalent. A transition consists of a state, the type of the
 * journal entry written in it, and the next state. A run has found something new if it has a transition that no earlier run had.
 *
 * The hash of a state is a sum over the machines, so an entry costs one addition and one set lookup, whatever the cluster's size.
 */
export function createBehaviour(): BehaviourRecorder {
  const features = new Set<string>();
  const counts = new Map<string, number>();
  /** Transition hashes as signed 32-bit integers, which is how `fold` returns them. */
  const transitions = new Set<number>();
  const machines = new Map<string, MachineState>();
  const words = new Map<string, number>();
  let cluster = 0;

  function word(text: string): number {
    let hash = words.get(text);
    if (hash === undefined) words.set(text, (hash = mixString(0, text) | 0));
    return hash;
  }

  function happened(feature: string): void {
    if (features.size < FEATURES_MAX) features.add(feature);
  }

  function stateOf(machine: string): MachineState {
    let state = machines.get(machine);
    if (state === undefined) {
      state = { isUp: false, incarnation: 0, health: new Map(), aspects: new Map(), hash: 0 };
      machines.set(machine, state);
    }
    return state;
  }

  function rehash(state: MachineState): void {
    let hash = mixInt(state.isUp ? 1 : 2, state.incarnation);
    let peers = 0;
    for (const status of state.health.values()) peers = (peers + finalize(word(status))) >>> 0;
    for (const [aspect, value] of state.aspects)
      peers = (peers + finalize(mixInt(word(aspect), word(value)))) >>> 0;
    hash = finalize(mixInt(hash, peers));
    cluster = (cluster - state.hash + hash) | 0;
    state.hash = hash;
  }

  function noteTransition(before: number, event: string): void {
    if (transitions.size < TRANSITIONS_MAX) transitions.add(fold(fold(before, word(event)), cluster));
  }

  function step(event: string, change: () => void): void {
    const before = cluster;
    change();
    noteTransition(before, event);
  }

  /** Stores a state, and records the change as a feature. @returns whether the state has changed */
  function enter(known: Map<string, string>, key: string, value: string, aspect: string): boolean {
    const before = known.get(key);
    if (before === value) return false;
    known.set(key, value);
    if (before !== undefined) happened(`state/${aspect} ${before}>${value}`);
    return true;
  }

  const toggleFault = (kind: string, sign: 1 | -1): void =>
    step(kind, () => {
      cluster = (cluster + sign * finalize(word(`fault ${kind}`))) | 0;
    });

  return {
    happened,
    counted(feature, count) {
      happened(feature);
      if (features.has(feature)) counts.set(feature, count);
    },
    faultStarted(kind) {
      happened(`fault/${kind}`);
      toggleFault(kind, 1);
    },
    faultStopped: (kind) => toggleFault(kind, -1),
    booted(machine, incarnation) {
      const state = stateOf(machine);
      step("boot", () => {
        state.isUp = true;
        state.incarnation = Math.min(2, incarnation);
        rehash(state);
      });
    },
    crashed(machine) {
      const state = stateOf(machine);
      step("crash", () => {
        state.isUp = false;
        state.health.clear();
        state.aspects.clear();
        rehash(state);
      });
    },
    noted(machine, { type, checked, becomes }) {
      if (checked === undefined && becomes === undefined) return noteTransition(cluster, type);
      const state = stateOf(machine);
      let hasChanged = false;
      for (const { peer, status } of checked ?? []) {
        if (status !== null && enter(state.health, peer, status, "health")) hasChanged = true;
      }
      if (becomes !== undefined) {
        hasChanged = enter(state.aspects, becomes.of, becomes.state, becomes.aspect) || hasChanged;
      }
      const before = cluster;
      if (hasChanged) rehash(state);
      noteTransition(before, type);
    },
    sent: (kind) => noteTransition(cluster, kind),
    result: () => ({
      features: [...features].sort(),
      counts: [...counts].sort(([a], [b]) => (a < b ? -1 : 1)),
      transitions: [...new Uint32Array([...transitions].map(finalize)).sort()],
    }),
  };
}
