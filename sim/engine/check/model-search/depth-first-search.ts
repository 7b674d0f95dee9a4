import { ILLEGAL } from "./automaton.ts";
import { ENTRY_BYTES, stringBytes, tableBytes } from "./held-bytes.ts";
import {
  isOptional,
  optionalKinds,
  type Search,
  type SearchedOperation,
  type SearchOutcome,
  type SearchProblem,
  STATES_SHOWN_MAX,
} from "./search.ts";

/** A call or a return in the doubly linked list of operations that are not linearized yet. */
interface Entry {
  readonly at: number;
  readonly operation: number;
  readonly isReturn: boolean;
  end: Entry | null;
  previous: Entry | null;
  next: Entry | null;
}

export interface DepthFirstSearch extends Search {
  /**
   * The operations linearized so far, in order. This is a complete linearization once the outcome is
   * `linearizable`.
   */
  readonly order: () => readonly number[];
}

/**
 * Linearizes one operation after another while that is legal, and backtracks when it reaches the return of an
 * operation that is not linearized yet. This is Wing and Gong's search (JPDC 17, 1993) with Lowe's table of
 * visited configurations (Concurrency and Computation 29(4), 2017), as Porcupine implements it. It is fast if
 * many orders are valid, but exhaustive if none is.
 */
export function createDepthFirstSearch({ automaton, operations }: SearchProblem): DepthFirstSearch {
  const head = listOf(operations);
  const { kinds, calls: optionalCalls } = optionalKinds(operations);
  const memory = createMemory(operations, optionalCalls.length);
  const path: { readonly entry: Entry; readonly state: number }[] = [];
  let missing = operations.filter((operation) => !isOptional(operation)).length;
  let state = automaton.initial;
  let entry = head.next;
  let steps = 0;
  const stuck = { at: -1, operation: 0, states: new Set<number>() };
  /** The indeterminate operations of each kind, in call order. They are linearized only in that order. */
  const optional: number[][] = optionalCalls.map(() => []);
  kinds.forEach((kind, operation) => optional[kind]?.push(operation));

  function noteStuck({ at, operation }: Entry): void {
    if (at > stuck.at) {
      stuck.at = at;
      stuck.operation = operation;
      stuck.states.clear();
    }
    if (at === stuck.at) stuck.states.add(state);
  }

  /** Linearizes the call if that is legal and leads to an unvisited configuration. Returns whether it did. */
  function takesEffect(called: Entry): boolean {
    const { operation } = called;
    const kind = kinds[operation] as number;
    if (kind >= 0 && optional[kind]?.[memory.used(kind)] !== operation) return false;
    const after = automaton.step(state, (operations[operation] as SearchedOperation).call);
    if (after === ILLEGAL || (kind >= 0 && after === state)) return false;
    memory.mark(operation, kind);
    steps += memory.cost();
    if (!memory.isNew(after)) {
      memory.unmark(operation, kind);
      return false;
    }
    path.push({ entry: called, state });
    if (kind < 0) missing--;
    state = after;
    return true;
  }

  function advance(stepsMax: number, isFull?: () => boolean): SearchOutcome | null {
    const until = steps + stepsMax;
    while (missing > 0) {
      if (steps >= until || isFull?.() === true) return null;
      steps++;
      // While a completed operation remains, the list ends with a return, so `entry` cannot be null.
      const current = entry as Entry;
      if (!current.isReturn) {
        if (takesEffect(current)) {
          takeOut(current);
          entry = head.next;
        } else entry = current.next;
        continue;
      }
      noteStuck(current);
      const last = path.pop();
      if (last === undefined) {
        const states = [...stuck.states].slice(0, STATES_SHOWN_MAX);
        return { kind: "violation", operation: stuck.operation, states, stateCount: stuck.states.size };
      }
      const { operation } = last.entry;
      const kind = kinds[operation] as number;
      memory.unmark(operation, kind);
      if (kind < 0) missing++;
      state = last.state;
      putBack(last.entry);
      entry = last.entry.next;
    }
    return { kind: "linearizable" };
  }

  return {
    get steps() {
      return steps;
    },
    get progress() {
      return { operation: stuck.operation, size: memory.size() };
    },
    heldBytes: () => memory.heldBytes(),
    advance,
    order: () => path.map(({ entry }) => entry.operation),
  };
}

function listOf(operations: readonly SearchedOperation[]): Entry {
  const entries: Entry[] = [];
  operations.forEach((searched, operation) => {
    const links = { operation, end: null, previous: null, next: null };
    const called: Entry = { ...links, at: searched.callAt, isReturn: false };
    entries.push(called);
    if (isOptional(searched)) return;
    called.end = { ...links, at: searched.returnAt, isReturn: true };
    entries.push(called.end);
  });
  const head: Entry = { at: -1, operation: -1, isReturn: false, end: null, previous: null, next: null };
  let last = head;
  for (const entry of entries.sort((a, b) => a.at - b.at)) {
    entry.previous = last;
    last.next = entry;
    last = entry;
  }
  return head;
}

function takeOut(entry: Entry): void {
  unlink(entry);
  if (entry.end !== null) unlink(entry.end);
}

function putBack(entry: Entry): void {
  if (entry.end !== null) link(entry.end);
  link(entry);
}

function unlink(entry: Entry): void {
  if (entry.previous !== null) entry.previous.next = entry.next;
  if (entry.next !== null) entry.next.previous = entry.previous;
}

function link(entry: Entry): void {
  if (entry.previous !== null) entry.previous.next = entry;
  if (entry.next !== null) entry.next.previous = entry;
}

const BITS_PER_CHARACTER = 16;

/**
 * Tracks the set of linearized operations, and stores the visited pairs of set and state. A set is encoded as
 * the bits between the first unlinearized and the last linearized operation, which stays short even in a long
 * history.
 */
function createMemory(operations: readonly SearchedOperation[], kindCount: number) {
  const isDone = new Uint8Array(operations.length);
  const uses: number[] = Array.from({ length: kindCount }, () => 0);
  const tried = new Set<string>();
  let bytes = 0;
  const isCounted = operations.map(isOptional);
  let first = 0;
  let last = -1;
  skipDone();

  function skipDone(): void {
    while (first < isDone.length && (isDone[first] === 1 || isCounted[first] === true)) first++;
  }

  return {
    used: (kind: number): number => uses[kind] as number,
    size: (): number => tried.size,
    heldBytes: (): number => tableBytes(tried.size, bytes),
    mark(operation: number, kind: number): void {
      if (kind >= 0) {
        uses[kind] = (uses[kind] as number) + 1;
        return;
      }
      isDone[operation] = 1;
      if (operation > last) last = operation;
      skipDone();
    },
    unmark(operation: number, kind: number): void {
      if (kind >= 0) {
        uses[kind] = (uses[kind] as number) - 1;
        return;
      }
      isDone[operation] = 0;
      if (operation < first) first = operation;
      while (last >= 0 && isDone[last] === 0) last--;
    },
    /**
     * The extra search steps that are charged for storing the set of linearized operations. Its encoding
     * keeps growing as long as an early operation is not linearized.
     */
    cost: (): number => Math.max(0, last - first) >>> 8,
    isNew(state: number): boolean {
      let bits = "";
      for (let from = first; from <= last; from += BITS_PER_CHARACTER) {
        let word = 0;
        const to = Math.min(last, from + BITS_PER_CHARACTER - 1);
        for (let operation = from; operation <= to; operation++) {
          word = (word << 1) | (isDone[operation] as number);
        }
        bits += String.fromCharCode(word);
      }
      const name = `${state} ${first} ${last} ${uses.join(" ")} ${bits}`;
      if (tried.has(name)) return false;
      tried.add(name);
      bytes += ENTRY_BYTES + stringBytes(name.length, 2);
      return true;
    },
  };
}
