import type { Evidence } from "./evidence.ts";
import type { Moments } from "./place-graph.ts";
import type { Rows, Versions } from "./versions.ts";

const WAITING = 0;
const HAS_READ = 1;
const DONE = 2;

/** Simulates registers on which transactions take effect one after another, with undo. */
export interface RegisterStore {
  /** The number of transactions that are not done. */
  readonly left: number;
  /** The length of the undo log. */
  readonly doneCount: number;
  /** `first` and `after` iterate over the unfinished transactions in the order in which they began, and return -1 at the end. */
  readonly first: () => number;
  readonly after: (each: number) => number;
  readonly isWaiting: (each: number) => boolean;
  readonly isDone: (each: number) => boolean;
  /** Whether all versions that a transaction read are current, and nothing blocks it from starting. */
  readonly canRead: (each: number) => boolean;
  /** Whether all other readers have read the versions that a transaction would overwrite. */
  readonly canWrite: (each: number) => boolean;
  /** Whether a transaction writes a key that it has not read. Only then could another writer go first. */
  readonly writesBlindly: (each: number) => boolean;
  readonly hasRead: (each: number, version: number) => boolean;
  /** A version that the transaction read but that is not current, or -1. */
  readonly absentVersion: (each: number) => number;
  /** Another transaction that is between its reads and its writes, and writes one of the same keys. -1 if there is none. */
  readonly holderFor: (each: number) => number;
  /** A version that the transaction would overwrite, and a transaction that must still read it. Null if there is none. */
  readonly missedVersion: (each: number) => { readonly version: number; readonly reader: number } | null;
  readonly advance: (each: number) => void;
  readonly takeBack: () => void;
}

/**
 * @param moments whether a transaction reads and writes at one instant, or reads first and locks its keys until it writes
 * @param inOrder the committed transactions, in the order in which they began
 */
export function createRegisterStore(
  { log: { count, keyNames } }: Evidence,
  { read, written, readers, keyOf, initialOf }: Versions,
  moments: Moments,
  inOrder: readonly number[],
): RegisterStore {
  const phase = new Uint8Array(count);
  const current = Int32Array.from(keyNames, (_, key) => initialOf(key));
  /** For each version, the number of transactions that still have to read it. */
  const missing = Int32Array.from({ length: readers.from.length - 1 }, (_, version) =>
    sizeOf(readers, version),
  );
  /** For each key, the transaction that has done its reads and will write the key, or -1. */
  const holder = new Int32Array(keyNames.length).fill(-1);
  /** The sentinel of a circular doubly linked list of the unfinished transactions. */
  const head = count;
  const next = new Int32Array(count + 1).fill(head);
  const previous = new Int32Array(count + 1).fill(head);
  inOrder.forEach((each, place) => {
    previous[each] = inOrder[place - 1] ?? head;
    next[each] = inOrder[place + 1] ?? head;
  });
  next[head] = inOrder[0] ?? head;
  previous[head] = inOrder.at(-1) ?? head;
  /** The undo log. Each step pushes the versions that it replaced, and then its transaction. */
  const undo: number[] = [];
  let left = inOrder.length;
  const known = (each: number): number => (each === head ? -1 : each);

  function canRead(each: number): boolean {
    if (absentVersion(each) !== -1) return false;
    return moments === "one" ? canWrite(each) : holderFor(each) === -1;
  }

  function canWrite(each: number): boolean {
    return findKey(each, (key) => isMissed(current[key] as number, each)) === -1;
  }

  function isMissed(version: number, by: number): boolean {
    const isOwn = phase[by] === WAITING && hasRead(by, version);
    return missing[version] !== Number(isOwn);
  }

  /** The first key that a transaction writes and that passes the test, or -1. */
  function findKey(each: number, test: (key: number) => boolean): number {
    for (let place = written.from[each] as number; place < (written.from[each + 1] as number); place++) {
      const key = keyOf(written.items[place] as number);
      if (test(key)) return key;
    }
    return -1;
  }

  function hasRead(each: number, version: number): boolean {
    for (let place = read.from[each] as number; place < (read.from[each + 1] as number); place++) {
      if (read.items[place] === version) return true;
    }
    return false;
  }

  function writesBlindly(each: number): boolean {
    return findKey(each, (key) => !hasRead(each, current[key] as number)) !== -1;
  }

  function absentVersion(each: number): number {
    for (let place = read.from[each] as number; place < (read.from[each + 1] as number); place++) {
      const version = read.items[place] as number;
      if (current[keyOf(version)] !== version) return version;
    }
    return -1;
  }

  function holderFor(each: number): number {
    const key = findKey(each, (written) => holder[written] !== -1);
    return key === -1 ? -1 : (holder[key] as number);
  }

  function missedVersion(each: number) {
    const key = findKey(each, (written) => isMissed(current[written] as number, each));
    if (key === -1) return null;
    const version = current[key] as number;
    const reader = readers.items
      .subarray(readers.from[version], readers.from[version + 1])
      .find((other) => other !== each && phase[other] === WAITING);
    return reader === undefined ? null : { version, reader };
  }

  function advance(each: number): void {
    const isWaiting = phase[each] === WAITING;
    if (isWaiting) {
      countReads(each, -1);
      if (moments === "two" && sizeOf(written, each) > 0) {
        hold(each, each);
        phase[each] = HAS_READ;
        undo.push(each);
        return;
      }
    } else hold(each, -1);
    for (let place = written.from[each] as number; place < (written.from[each + 1] as number); place++) {
      const version = written.items[place] as number;
      undo.push(current[keyOf(version)] as number);
      current[keyOf(version)] = version;
    }
    phase[each] = DONE;
    next[previous[each] as number] = next[each] as number;
    previous[next[each] as number] = previous[each] as number;
    left--;
    undo.push(isWaiting ? each : -1 - each);
  }

  function takeBack(): void {
    const last = undo.pop() as number;
    const each = last < 0 ? -1 - last : last;
    if (phase[each] === DONE) {
      for (
        let place = (written.from[each + 1] as number) - 1;
        place >= (written.from[each] as number);
        place--
      ) {
        current[keyOf(written.items[place] as number)] = undo.pop() as number;
      }
      next[previous[each] as number] = each;
      previous[next[each] as number] = each;
      left++;
      if (last < 0) {
        phase[each] = HAS_READ;
        hold(each, each);
        return;
      }
    } else hold(each, -1);
    phase[each] = WAITING;
    countReads(each, 1);
  }

  function countReads(each: number, change: number): void {
    for (let place = read.from[each] as number; place < (read.from[each + 1] as number); place++) {
      const version = read.items[place] as number;
      missing[version] = (missing[version] as number) + change;
    }
  }

  function hold(each: number, by: number): void {
    for (let place = written.from[each] as number; place < (written.from[each + 1] as number); place++) {
      holder[keyOf(written.items[place] as number)] = by;
    }
  }

  return {
    get left() {
      return left;
    },
    get doneCount() {
      return undo.length;
    },
    first: () => known(next[head] as number),
    after: (each) => known(next[each] as number),
    isWaiting: (each) => phase[each] === WAITING,
    isDone: (each) => phase[each] === DONE,
    canRead,
    canWrite,
    writesBlindly,
    hasRead,
    absentVersion,
    holderFor,
    missedVersion,
    advance,
    takeBack,
  };
}

function sizeOf({ from }: Rows, row: number): number {
  return (from[row + 1] as number) - (from[row] as number);
}
