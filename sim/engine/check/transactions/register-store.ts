import type { Evidence } from "./evidence.ts";
import type { Moments } from "./place-graph.ts";
import type { Rows, Versions } from "./versions.ts";

const WAITING = 0;
const HAS_READ = 1;
const DONE = 2;

/** Registers on which transactions take effect one after the other, and which can go back. */
export interface RegisterStore {
  /** How many transactions are not done. */
  readonly left: number;
  /** How much there is to take back. */
  readonly doneCount: number;
  /** The transactions that are not done, in the order in which they began: the first, and that after another; -1 at the end. */
  readonly first: () => number;
  readonly after: (each: number) => number;
  readonly isWaiting: (each: number) => boolean;
  readonly isDone: (each: number) => boolean;
  /** Whether what a transaction read is there now; and where that is one moment, whether it can write, too. */
  readonly canRead: (each: number) => boolean;
  /** Whether everybody else has read what it replaces. */
  readonly canWrite: (each: number) => boolean;
  /** Whether it writes something that it has not read: only then may others write it before. */
  readonly writesBlindly: (each: number) => boolean;
  readonly hasRead: (each: number, version: number) => boolean;
  /** A version that it has read, but that is not there; -1 for none. */
  readonly absentVersion: (each: number) => number;
  /** Another transaction that has read and will write a key that this one writes, or -1. */
  readonly holderFor: (each: number) => number;
  /** A version that it replaces and somebody else has to read first, and who; null for none. */
  readonly missedVersion: (each: number) => { readonly version: number; readonly reader: number } | null;
  readonly advance: (each: number) => void;
  readonly takeBack: () => void;
}

/**
 * @param moments whether a transaction reads and writes at one moment, or reads first and writes later, while nobody else
 *   writes the same
 * @param inOrder all that take effect, in the order in which they began
 */
export function createRegisterStore(
  { log: { count, keyNames } }: Evidence,
  { read, written, readers, keyOf, initialOf }: Versions,
  moments: Moments,
  inOrder: readonly number[],
): RegisterStore {
  const phase = new Uint8Array(count);
  const current = Int32Array.from(keyNames, (_, key) => initialOf(key));
  /** By version: how many have to read it yet. */
  const missing = Int32Array.from({ length: readers.from.length - 1 }, (_, version) =>
    sizeOf(readers, version),
  );
  /** By key: who has read and will write it. */
  const holder = new Int32Array(keyNames.length).fill(-1);
  /** A list in a circle, whose head is behind all transactions. */
  const head = count;
  const next = new Int32Array(count + 1).fill(head);
  const previous = new Int32Array(count + 1).fill(head);
  inOrder.forEach((each, place) => {
    previous[each] = inOrder[place - 1] ?? head;
    next[each] = inOrder[place + 1] ?? head;
  });
  next[head] = inOrder[0] ?? head;
  previous[head] = inOrder.at(-1) ?? head;
  /** What was done: a transaction, after the versions that it replaced. */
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

  /** The first key that a transaction writes and that passes a test; -1 for none. */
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
