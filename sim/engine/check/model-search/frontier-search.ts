import { ILLEGAL } from "./automaton.ts";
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
  /** A bit for each slot, set if the open operation in that slot has taken effect. */
  readonly done: bigint;
  readonly uses: Uses;
}

interface Event {
  readonly at: number;
  readonly operation: number;
  readonly isReturn: boolean;
}

/**
 * Just-in-time linearization: walks through the calls and returns in time order, and keeps all possible configurations. An
 * operation takes effect only when it must: at its own return, or before the return of another that depends on it. So only the
 * frontier is held in memory, however long the history. (Gavin Lowe, "Testing for linearizability", Concurrency and Computation
 * 29(4), 2017; the configurations are those of Wing and Gong, JPDC 17, 1993.)
 *
 * Three optimizations keep the frontier small without changing the verdict:
 * - An open query takes effect as soon as it is legal, since it changes nothing. This does not extend to a write that happens to
 * change nothing, which may be needed later (add 1 and remove 1 concurrently, then read nothing).
 * - Indeterminate operations with the same call are counted instead of being tracked separately.
 * - Among configurations that differ only in those counts, only the minimal ones are kept.
 */
export function createFrontierSearch({ automaton, operations }: SearchProblem): Search {
  const events = eventsOf(operations);
  const { kinds, calls: optionalCalls } = optionalKinds(operations);
  /** The number of indeterminate operations of each kind that have been called so far. */
  const offered = optionalCalls.map(() => 0);
  /** The open operation in each slot, or -1 for a free slot. */
  const slots: number[] = [];
  let frontier: Configuration[] = [{ state: automaton.initial, done: 0n, uses: optionalCalls.map(() => 0) }];
  let next = 0;
  let steps = 0;
  let closing: Closing | null = null;

  function step(state: number, call: number): number {
    steps++;
    return automaton.step(state, call);
  }

  function callOf(operation: number): number {
    return (operations[operation] as SearchedOperation).call;
  }

  /** Builds a configuration in which every legal open query has taken effect. */
  function settle(state: number, done: bigint, uses: Uses): Configuration {
    let settled = done;
    for (let slot = 0; slot < slots.length; slot++) {
      const operation = slots[slot] as number;
      const bit = 1n << BigInt(slot);
      if (operation === -1 || (settled & bit) !== 0n || !automaton.isQuery(callOf(operation))) continue;
      if (step(state, callOf(operation)) !== ILLEGAL) settled |= bit;
    }
    return { state, done: settled, uses };
  }

  function call(operation: number): void {
    const kind = kinds[operation] as number;
    if (kind >= 0) {
      offered[kind] = (offered[kind] as number) + 1;
      return;
    }
    const free = slots.indexOf(-1);
    const slot = free === -1 ? slots.length : free;
    slots[slot] = operation;
    if (!automaton.isQuery(callOf(operation))) return;
    const bit = 1n << BigInt(slot);
    frontier = frontier.map((configuration) =>
      step(configuration.state, callOf(operation)) === ILLEGAL
        ? configuration
        : { ...configuration, done: configuration.done | bit },
    );
  }

  /** Adds every successor of a configuration to the search for the current return. */
  function expand({ state, done, uses }: Configuration, into: Closing): void {
    for (let slot = 0; slot < slots.length; slot++) {
      const operation = slots[slot] as number;
      const bit = 1n << BigInt(slot);
      if (operation === -1 || (done & bit) !== 0n) continue;
      const after = step(state, callOf(operation));
      if (after !== ILLEGAL) into.add(settle(after, done | bit, uses));
    }
    for (let kind = 0; kind < offered.length; kind++) {
      const used = uses[kind] as number;
      if (used >= (offered[kind] as number)) continue;
      const after = step(state, optionalCalls[kind] as number);
      // An indeterminate operation that changes nothing is never needed.
      if (after === ILLEGAL || after === state) continue;
      into.add(settle(after, done, uses.with(kind, used + 1)));
    }
  }

  function advance(stepsMax: number, isFull?: () => boolean): SearchOutcome | null {
    const until = steps + stepsMax;
    for (;;) {
      if (steps >= until || isFull?.() === true) return null;
      const event = events[next];
      if (event === undefined) return { kind: "linearizable" };
      if (!event.isReturn) {
        call(event.operation);
        next++;
        continue;
      }
      const slot = slots.indexOf(event.operation);
      const bit = 1n << BigInt(slot);
      if (closing === null) {
        closing = createClosing(bit);
        for (const configuration of frontier) closing.add(configuration);
      }
      for (let waiting = closing.take(); waiting !== undefined; waiting = closing.take()) {
        expand(waiting, closing);
        if (steps >= until || isFull?.() === true) return null;
      }
      if (closing.finished.length === 0) {
        return { kind: "violation", operation: event.operation, ...closing.states() };
      }
      frontier = withoutBit(closing.finished, bit);
      slots[slot] = -1;
      closing = null;
      next++;
    }
  }

  return {
    get steps() {
      return steps;
    },
    get progress() {
      const size = frontier.length + (closing?.waitingCount() ?? 0);
      return { operation: events[next]?.operation ?? operations.length - 1, size };
    },
    heldBytes: () => frontier.length * CONFIGURATION_BYTES + (closing?.heldBytes() ?? 0),
    advance,
  };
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

/** The work list for one return event: it expands configurations until the returning operation has taken effect. */
interface Closing {
  add(configuration: Configuration): void;
  /** Removes a configuration that still needs expanding, preferring those that used the fewest indeterminate operations. */
  take(): Configuration | undefined;
  /** The configurations in which the returning operation has taken effect. */
  readonly finished: readonly Configuration[];
  waitingCount(): number;
  heldBytes(): number;
  /** The states seen before the operation took effect, for reporting a violation. */
  states(): { readonly states: readonly number[]; readonly stateCount: number };
}

function createClosing(bit: bigint): Closing {
  const known: MinimalUses = createMinimalUses();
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
  const kept = createMinimalUses();
  return byUse.flatMap(({ state, done, uses }) => {
    const rest = done & ~bit;
    return kept.add(`${state} ${rest}`, uses) ? [{ state, done: rest, uses }] : [];
  });
}

function total(uses: Uses): number {
  return uses.reduce((sum, count) => sum + count, 0);
}

/** How many indeterminate operations of each kind a configuration has linearized. */
export type Uses = readonly number[];

/**
 * Filters configurations that differ only in how many indeterminate operations they used. One that used no more of any kind can
 * do everything that the other can, so only the minimal ones are kept.
 */
export interface MinimalUses {
  /** Records the counts for a configuration's key. Returns false if counts at least as low are already known. */
  add(name: string, uses: Uses): boolean;
  heldBytes(): number;
}

function createMinimalUses(): MinimalUses {
  const known = new Map<string, Uses[]>();
  let bytes = 0;
  return {
    heldBytes: () => tableBytes(known.size, bytes),
    add(name, uses) {
      const others = known.get(name);
      if (others === undefined) {
        bytes += ENTRY_BYTES + stringBytes(name.length) + 2 * OBJECT_BYTES;
        known.set(name, [uses]);
        return true;
      }
      if (others.some((other) => isWithin(other, uses))) return false;
      const kept = others.filter((other) => !isWithin(uses, other));
      kept.push(uses);
      known.set(name, kept);
      return true;
    },
  };
}

/** Whether every count in `a` is at most the corresponding count in `b`. */
function isWithin(a: Uses, b: Uses): boolean {
  for (let kind = 0; kind < a.length; kind++) {
    if ((a[kind] as number) > (b[kind] ?? 0)) return false;
  }
  return true;
}
