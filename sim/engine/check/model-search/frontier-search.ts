import { type Automaton, ILLEGAL } from "./automaton.ts";
import { ENTRY_BYTES, OBJECT_BYTES, stringBytes, tableBytes } from "./held-bytes.ts";
import {
  isOptional,
  optionalKinds,
  type Search,
  type SearchedOperation,
  type SearchOutcome,
  type SearchProblem,
  STATES_SHOWN_MAX,
} from "./search.ts";

/** One way in which the history so far may have been linearized. */
interface Configuration {
  readonly state: number;
  /**
   * A bit mask with one bit per slot (the place of an open operation). The bit is set if that operation has
   * taken effect.
   */
  readonly done: bigint;
  readonly uses: OptionalCounts;
}

interface Event {
  readonly at: number;
  readonly operation: number;
  readonly isReturn: boolean;
}

/**
 * Just-in-time linearization: walks through the calls and returns in time order, and keeps all possible
 * configurations. An operation takes effect only when it must: at its own return, or before the return of
 * another that depends on it. So only the frontier is held in memory, however long the history. (Gavin Lowe,
 * "Testing for linearizability", Concurrency and Computation 29(4), 2017; the configurations are those of
 * Wing and Gong, JPDC 17, 1993.)
 *
 * Three optimizations keep the frontier small without changing the verdict:
 * - An open query takes effect as soon as it is legal, since it changes nothing. This does not extend to a
 *   write that happens to
 * change nothing, which may be needed later (add 1 and remove 1 concurrently, then read nothing).
 * - Indeterminate operations with the same call are counted instead of being tracked separately.
 * - Among configurations that differ only in those counts, only the minimal ones are kept.
 */
export class FrontierSearch implements Search {
  steps = 0;
  private readonly automaton: Automaton;
  private readonly operations: readonly SearchedOperation[];
  private readonly events: readonly Event[];
  private readonly kinds: readonly number[];
  private readonly optionalCalls: readonly number[];
  /** The number of indeterminate operations of each kind that have been called so far. */
  private readonly offered: number[];
  /** The open operation in each slot, or -1 for a free slot. */
  private readonly slots: number[] = [];
  private frontier: Configuration[];
  private nextEvent = 0;
  private workList: WorkList | null = null;

  constructor({ automaton, operations }: SearchProblem) {
    const { kinds, calls } = optionalKinds(operations);
    this.automaton = automaton;
    this.operations = operations;
    this.events = eventsOf(operations);
    this.kinds = kinds;
    this.optionalCalls = calls;
    this.offered = calls.map(() => 0);
    this.frontier = [{ state: automaton.initial, done: 0n, uses: calls.map(() => 0) }];
  }

  get progress(): Search["progress"] {
    const size = this.frontier.length + (this.workList?.waitingCount() ?? 0);
    return { operation: this.events[this.nextEvent]?.operation ?? this.operations.length - 1, size };
  }

  heldBytes(): number {
    return this.frontier.length * CONFIGURATION_BYTES + (this.workList?.heldBytes() ?? 0);
  }

  private step(state: number, call: number): number {
    this.steps++;
    return this.automaton.step(state, call);
  }

  private callOf(operation: number): number {
    return (this.operations[operation] as SearchedOperation).call;
  }

  /** Builds a configuration in which every legal open query has taken effect. */
  private withLegalQueries(state: number, done: bigint, uses: OptionalCounts): Configuration {
    const { slots, automaton } = this;
    let settled = done;
    for (let slot = 0; slot < slots.length; slot++) {
      const operation = slots[slot] as number;
      const bit = 1n << BigInt(slot);
      if (operation === -1 || (settled & bit) !== 0n || !automaton.isQuery(this.callOf(operation))) continue;
      if (this.step(state, this.callOf(operation)) !== ILLEGAL) settled |= bit;
    }
    return { state, done: settled, uses };
  }

  private open(operation: number): void {
    const { kinds, offered, slots, automaton } = this;
    const kind = kinds[operation] as number;
    if (kind >= 0) {
      offered[kind] = (offered[kind] as number) + 1;
      return;
    }
    const free = slots.indexOf(-1);
    const slot = free === -1 ? slots.length : free;
    slots[slot] = operation;
    if (!automaton.isQuery(this.callOf(operation))) return;
    const bit = 1n << BigInt(slot);
    this.frontier = this.frontier.map((configuration) =>
      this.step(configuration.state, this.callOf(operation)) === ILLEGAL
        ? configuration
        : { ...configuration, done: configuration.done | bit },
    );
  }

  /** Adds every successor of a configuration to the search for the current return. */
  private expand({ state, done, uses }: Configuration, into: WorkList): void {
    const { slots, offered, optionalCalls } = this;
    for (let slot = 0; slot < slots.length; slot++) {
      const operation = slots[slot] as number;
      const bit = 1n << BigInt(slot);
      if (operation === -1 || (done & bit) !== 0n) continue;
      const after = this.step(state, this.callOf(operation));
      if (after !== ILLEGAL) into.add(this.withLegalQueries(after, done | bit, uses));
    }
    for (let kind = 0; kind < offered.length; kind++) {
      const used = uses[kind] as number;
      if (used >= (offered[kind] as number)) continue;
      const after = this.step(state, optionalCalls[kind] as number);
      // An indeterminate operation that changes nothing is never needed.
      if (after === ILLEGAL || after === state) continue;
      into.add(this.withLegalQueries(after, done, uses.with(kind, used + 1)));
    }
  }

  advance(stepsMax: number, isFull?: () => boolean): SearchOutcome | null {
    const { events, slots } = this;
    const until = this.steps + stepsMax;
    for (;;) {
      if (this.steps >= until || isFull?.() === true) return null;
      const event = events[this.nextEvent];
      if (event === undefined) return { kind: "linearizable" };
      if (!event.isReturn) {
        this.open(event.operation);
        this.nextEvent++;
        continue;
      }
      const slot = slots.indexOf(event.operation);
      const bit = 1n << BigInt(slot);
      if (this.workList === null) {
        this.workList = createWorkList(bit);
        for (const configuration of this.frontier) this.workList.add(configuration);
      }
      for (let waiting = this.workList.take(); waiting !== undefined; waiting = this.workList.take()) {
        this.expand(waiting, this.workList);
        if (this.steps >= until || isFull?.() === true) return null;
      }
      if (this.workList.finished.length === 0) {
        return { kind: "violation", operation: event.operation, ...this.workList.states() };
      }
      this.frontier = withoutBit(this.workList.finished, bit);
      slots[slot] = -1;
      this.workList = null;
      this.nextEvent++;
    }
  }
}

/** The estimated size of a configuration, including its `done` bits and its array of counts. */
const CONFIGURATION_BYTES = 3 * OBJECT_BYTES;

function eventsOf(operations: readonly SearchedOperation[]): Event[] {
  const events: Event[] = [];
  operations.forEach((searched, operation) => {
    events.push({ at: searched.callAt, operation, isReturn: false });
    if (!isOptional(searched)) events.push({ at: searched.returnAt, operation, isReturn: true });
  });
  return events.sort((a, b) => a.at - b.at);
}

/**
 * The work list for one return event: it expands configurations until the returning operation has taken
 * effect.
 */
interface WorkList {
  add(configuration: Configuration): void;
  /**
   * Removes a configuration that still needs expanding, preferring those that used the fewest indeterminate
   * operations.
   */
  take(): Configuration | undefined;
  /** The configurations in which the returning operation has taken effect. */
  readonly finished: readonly Configuration[];
  waitingCount(): number;
  heldBytes(): number;
  /** The states seen before the operation took effect, for reporting a violation. */
  states(): { readonly states: readonly number[]; readonly stateCount: number };
}

function createWorkList(bit: bigint): WorkList {
  const known = new MinimalCounts();
  const finished: Configuration[] = [];
  const waitingByUse: Configuration[][] = [];
  const seen = new Set<number>();
  let least = 0;
  let keptCount = 0;
  return {
    finished,
    add(configuration) {
      const { state, done, uses } = configuration;
      if (!known.add(`${state} ${done}`, uses)) return;
      keptCount++;
      if ((done & bit) !== 0n) {
        finished.push(configuration);
        return;
      }
      seen.add(state);
      const used = total(uses);
      while (waitingByUse.length <= used) waitingByUse.push([]);
      (waitingByUse[used] as Configuration[]).push(configuration);
      least = Math.min(least, used);
    },
    take() {
      for (; least < waitingByUse.length; least++) {
        const configuration = waitingByUse[least]?.pop();
        if (configuration !== undefined) return configuration;
      }
      return undefined;
    },
    waitingCount: () => waitingByUse.reduce((sum, waiting) => sum + waiting.length, 0),
    heldBytes: () => known.heldBytes() + keptCount * CONFIGURATION_BYTES,
    states: () => ({ states: [...seen].slice(0, STATES_SHOWN_MAX), stateCount: seen.size }),
  };
}

/** Clears the slot of a returned operation in each configuration, and drops those that become redundant. */
function withoutBit(configurations: readonly Configuration[], bit: bigint): Configuration[] {
  const byUse = [...configurations].sort((a, b) => total(a.uses) - total(b.uses));
  const kept = new MinimalCounts();
  return byUse.flatMap(({ state, done, uses }) => {
    const rest = done & ~bit;
    return kept.add(`${state} ${rest}`, uses) ? [{ state, done: rest, uses }] : [];
  });
}

function total(uses: OptionalCounts): number {
  return uses.reduce((sum, count) => sum + count, 0);
}

/** How many indeterminate operations of each kind a configuration has linearized. */
export type OptionalCounts = readonly number[];

/**
 * Filters configurations that differ only in how many indeterminate operations they used. One that used no
 * more of any kind can do everything that the other can, so only the minimal ones are kept.
 */
class MinimalCounts {
  private readonly known = new Map<string, OptionalCounts[]>();
  private bytes = 0;

  heldBytes(): number {
    return tableBytes(this.known.size, this.bytes);
  }

  /**
   * Records the counts for a configuration's key. Returns false if counts at least as low are already known.
   */
  add(name: string, uses: OptionalCounts): boolean {
    const others = this.known.get(name);
    if (others === undefined) {
      this.bytes += ENTRY_BYTES + stringBytes(name.length) + 2 * OBJECT_BYTES;
      this.known.set(name, [uses]);
      return true;
    }
    if (others.some((other) => isWithin(other, uses))) return false;
    const kept = others.filter((other) => !isWithin(uses, other));
    kept.push(uses);
    this.known.set(name, kept);
    return true;
  }
}

function isWithin(a: OptionalCounts, b: OptionalCounts): boolean {
  for (let kind = 0; kind < a.length; kind++) {
    if ((a[kind] as number) > (b[kind] ?? 0)) return false;
  }
  return true;
}
