import { finalize, fold, mixInt, mixString } from "../../kernel/mix.ts";
import type { SystemNote } from "../../contract/system-note.ts";

/**
 * The coverage of a run: which faults, messages and states occurred. It can be merged with that of other
 * runs.
 */
export interface Behaviour {
  /**
   * The sorted names of everything that happened at least once, such as `fault/crash` or
   * `state/health healthy>degraded`.
   */
  readonly features: readonly string[];
  /** How often each counted feature occurred, sorted by feature. */
  readonly counts: readonly (readonly [feature: string, count: number])[];
  /**
   * Transitions of the cluster's abstract state, as 32-bit hashes in ascending order. See
   * {@link BehaviourRecorder}.
   */
  readonly transitions: readonly number[];
}

interface MachineState {
  isUp: boolean;
  /** 1 until the machine first restarts, and 2 from then on. */
  incarnation: number;
  readonly health: Map<string, string>;
  /** The current state of each state machine that the system reports, by its name. */
  readonly aspects: Map<string, string>;
  hash: number;
}

/** Limits the transitions recorded per run, because a system may have an unbounded number of states. */
const TRANSITIONS_MAX = 4096;
const FEATURES_MAX = 1000;

/**
 * Tracks the abstract state of a cluster. For each machine, the state says whether it is up, whether it has
 * restarted, how many peers have each health status, and which states the system reports. It also contains
 * the active faults. It has no machine names, so runs that differ only in the roles of machines are
 * equivalent. A transition consists of a state, the type of the journal entry written in it, and the next
 * state. A run has found something new if it has a transition that no earlier run had.
 *
 * The hash of a state is a sum over the machines, so an entry costs one addition and one set lookup, whatever
 * the cluster's size.
 */
export class BehaviourRecorder {
  private readonly features = new Set<string>();
  private readonly counts = new Map<string, number>();
  /** Transition hashes as signed 32-bit integers, which is how `fold` returns them. */
  private readonly transitions = new Set<number>();
  private readonly machines = new Map<string, MachineState>();
  private readonly wordHashes = new Map<string, number>();
  private clusterHash = 0;

  happened(feature: string): void {
    if (this.features.size < FEATURES_MAX) this.features.add(feature);
  }

  counted(feature: string, count: number): void {
    this.happened(feature);
    if (this.features.has(feature)) this.counts.set(feature, count);
  }

  faultStarted(kind: string): void {
    this.happened(`fault/${kind}`);
    this.toggleFault(kind, 1);
  }

  faultStopped(kind: string): void {
    this.toggleFault(kind, -1);
  }

  booted(machine: string, incarnation: number): void {
    const state = this.stateOf(machine);
    state.isUp = true;
    state.incarnation = Math.min(2, incarnation);
    this.moveTo(this.rehash(state), "boot");
  }

  crashed(machine: string): void {
    const state = this.stateOf(machine);
    state.isUp = false;
    state.health.clear();
    state.aspects.clear();
    this.moveTo(this.rehash(state), "crash");
  }

  noted(machine: string, { type, checked, becomes }: SystemNote): void {
    if (checked === undefined && becomes === undefined) return this.moveTo(this.clusterHash, type);
    const state = this.stateOf(machine);
    let hasChanged = false;
    for (const { peer, status } of checked ?? []) {
      if (status !== null && this.enter(state.health, peer, status, "health")) hasChanged = true;
    }
    if (becomes !== undefined && this.enter(state.aspects, becomes.of, becomes.state, becomes.aspect))
      hasChanged = true;
    this.moveTo(hasChanged ? this.rehash(state) : this.clusterHash, type);
  }

  sent(kind: string): void {
    this.moveTo(this.clusterHash, kind);
  }

  result(): Behaviour {
    return {
      features: [...this.features].sort(),
      counts: [...this.counts].sort(([a], [b]) => (a < b ? -1 : 1)),
      transitions: [...new Uint32Array([...this.transitions].map(finalize)).sort()],
    };
  }

  private word(text: string): number {
    let hash = this.wordHashes.get(text);
    if (hash === undefined) this.wordHashes.set(text, (hash = mixString(0, text) | 0));
    return hash;
  }

  private stateOf(machine: string): MachineState {
    let state = this.machines.get(machine);
    if (state === undefined) {
      state = { isUp: false, incarnation: 0, health: new Map(), aspects: new Map(), hash: 0 };
      this.machines.set(machine, state);
    }
    return state;
  }

  /** Updates the hash of a machine's state, and returns the cluster hash that results. */
  private rehash(state: MachineState): number {
    const before = state.hash;
    let parts = 0;
    for (const status of state.health.values()) parts = (parts + finalize(this.word(status))) >>> 0;
    for (const [aspect, value] of state.aspects)
      parts = (parts + finalize(mixInt(this.word(aspect), this.word(value)))) >>> 0;
    state.hash = finalize(mixInt(mixInt(state.isUp ? 1 : 2, state.incarnation), parts));
    return (this.clusterHash - before + state.hash) | 0;
  }

  /** Records the transition from the current cluster state to the next one, which may be the same. */
  private moveTo(clusterHash: number, event: string): void {
    if (this.transitions.size < TRANSITIONS_MAX)
      this.transitions.add(fold(fold(this.clusterHash, this.word(event)), clusterHash));
    this.clusterHash = clusterHash;
  }

  /**
   * Stores the new state under `key`, and records the transition from the previous state as observed
   * behaviour.
   * @returns whether the state has changed
   */
  private enter(known: Map<string, string>, key: string, value: string, aspect: string): boolean {
    const before = known.get(key);
    if (before === value) return false;
    known.set(key, value);
    if (before !== undefined) this.happened(`state/${aspect} ${before}>${value}`);
    return true;
  }

  private toggleFault(kind: string, sign: 1 | -1): void {
    this.moveTo((this.clusterHash + sign * finalize(this.word(`fault ${kind}`))) | 0, kind);
  }
}
