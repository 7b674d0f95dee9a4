import { finalize, fold, mixInt, mixString } from "../../kernel/mix.ts";
import type { SystemNote } from "../../contract/system-note.ts";

/** What occurred in a run, as names and numbers that can be combined with those of other runs. */
export interface Behaviour {
  /** What happened at least once, sorted: `fault/crash`, `message/store`, `state/health healthy>degraded`. */
  readonly features: readonly string[];
  /** How often, where this was counted. Sorted. */
  readonly counts: readonly (readonly [feature: string, count: number])[];
  /**
   * Transitions of the cluster's abstract state, as 32-bit hashes in ascending order. See {@link
   * createBehaviour}.
   */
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
  /** A message of this kind was sent in the present state. */
  sent(kind: string): void;
  result(): Behaviour;
}

/** What the abstract state contains of one machine. */
interface MachineState {
  isUp: boolean;
  /** 1 for its first incarnation, 2 for all later ones. */
  incarnation: number;
  /** By peer: its status. */
  readonly health: Map<string, string>;
  /** By the system's own name for something that has states. */
  readonly aspects: Map<string, string>;
  hash: number;
}

/** The most transitions of one run. Some systems may have states without end. */
const TRANSITIONS_MAX = 4096;
const FEATURES_MAX = 1000;

/**
 * Follows the abstract state of a cluster. For each machine it contains whether it is up, in its first incarnation
 * or a later one, how many peers have which status, and the states that the system reports. It also contains
 * the active faults. It has no machine names, so two runs that differ only in the roles of machines are
 * alike. A transition consists of a state, the type of the journal entry that was written in it, and the next
 * state. What was new in a run are the transitions that no earlier run had.
 *
 * The hash of a state is a sum over the machines. So an entry costs one addition and one look-up in a set,
 * whatever the size of the cluster.
 */
export function createBehaviour(): BehaviourRecorder {
  const features = new Set<string>();
  const counts = new Map<string, number>();
  /** With a sign, as `fold` returns them. */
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

  /** @returns whether the value is a new one */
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
