import type { Evidence } from "./evidence.ts";
import type { Instants } from "./place-graph.ts";
import type { Rows, Versions } from "./versions.ts";

const WAITING = 0;
const HAS_READ = 1;
const DONE = 2;

/** Simulates registers on which transactions take effect one after another, with undo. */
export class RegisterStore {
  left: number;
  private readonly versions: Versions;
  private readonly instants: Instants;
  private readonly phase: Uint8Array;
  private readonly current: Int32Array;
  /** For each version, the number of transactions that still have to read it. */
  private readonly missing: Int32Array;
  /** For each key, the transaction that has done its reads and will write the key, or -1. */
  private readonly holder: Int32Array;
  /** The sentinel of a circular doubly linked list of the unfinished transactions. */
  private readonly head: number;
  private readonly next: Int32Array;
  private readonly previous: Int32Array;
  /** The undo log. Each step pushes the versions that it replaced, and then its transaction. */
  private readonly undo: number[] = [];

  /**
   * @param instants whether a transaction reads and writes at one instant, or reads first and locks its keys
   * until it writes
   * @param inOrder the committed transactions, in the order in which they began
   */
  constructor(
    { log: { count, keyNames } }: Evidence,
    versions: Versions,
    instants: Instants,
    inOrder: Int32Array,
  ) {
    const { readers, initialOf } = versions;
    this.left = inOrder.length;
    this.versions = versions;
    this.instants = instants;
    this.phase = new Uint8Array(count);
    this.current = Int32Array.from(keyNames, (_, key) => initialOf(key));
    this.missing = Int32Array.from({ length: readers.from.length - 1 }, (_, version) =>
      sizeOf(readers, version),
    );
    this.holder = new Int32Array(keyNames.length).fill(-1);
    const head = (this.head = count);
    this.next = new Int32Array(count + 1).fill(head);
    this.previous = new Int32Array(count + 1).fill(head);
    inOrder.forEach((each, place) => {
      this.previous[each] = inOrder[place - 1] ?? head;
      this.next[each] = inOrder[place + 1] ?? head;
    });
    this.next[head] = inOrder[0] ?? head;
    this.previous[head] = inOrder.at(-1) ?? head;
  }

  get undoLength(): number {
    return this.undo.length;
  }

  first(): number {
    return this.after(this.head);
  }

  after(each: number): number {
    const next = this.next[each] as number;
    return next === this.head ? -1 : next;
  }

  isWaiting(each: number): boolean {
    return this.phase[each] === WAITING;
  }

  isDone(each: number): boolean {
    return this.phase[each] === DONE;
  }

  /** Whether all versions that a transaction read are current, and nothing blocks it from starting. */
  canRead(each: number): boolean {
    if (this.absentVersion(each) !== -1) return false;
    return this.instants === "one" ? this.canWrite(each) : this.holderFor(each) === -1;
  }

  /** Whether all other readers have read the versions that a transaction would overwrite. */
  canWrite(each: number): boolean {
    return this.findKey(each, (key) => this.isMissed(this.current[key] as number, each)) === -1;
  }

  private isMissed(version: number, by: number): boolean {
    const isOwn = this.phase[by] === WAITING && this.hasRead(by, version);
    return this.missing[version] !== Number(isOwn);
  }

  /** The first key that a transaction writes and that passes the test, or -1. */
  private findKey(each: number, test: (key: number) => boolean): number {
    const { written, keyOf } = this.versions;
    for (let place = written.from[each] as number; place < (written.from[each + 1] as number); place++) {
      const key = keyOf(written.items[place] as number);
      if (test(key)) return key;
    }
    return -1;
  }

  hasRead(each: number, version: number): boolean {
    const { read } = this.versions;
    for (let place = read.from[each] as number; place < (read.from[each + 1] as number); place++) {
      if (read.items[place] === version) return true;
    }
    return false;
  }

  /**
   * Whether a transaction makes a blind write: it writes a key without having read it. Only then could
   * another writer of the key go first.
   */
  writesBlindly(each: number): boolean {
    return this.findKey(each, (key) => !this.hasRead(each, this.current[key] as number)) !== -1;
  }

  /** A version that the transaction read but that is not current, or -1. */
  absentVersion(each: number): number {
    const { read, keyOf } = this.versions;
    for (let place = read.from[each] as number; place < (read.from[each + 1] as number); place++) {
      const version = read.items[place] as number;
      if (this.current[keyOf(version)] !== version) return version;
    }
    return -1;
  }

  /**
   * Another transaction that is between its reads and its writes, and writes one of the same keys. -1 if
   * there is none.
   */
  holderFor(each: number): number {
    const { holder } = this;
    const key = this.findKey(each, (written) => holder[written] !== -1);
    return key === -1 ? -1 : (holder[key] as number);
  }

  /**
   * A version that the transaction would overwrite, and a transaction that must still read it. Null if there
   * is none.
   */
  missedVersion(each: number): { readonly version: number; readonly reader: number } | null {
    const { readers } = this.versions;
    const { current, phase } = this;
    const key = this.findKey(each, (written) => this.isMissed(current[written] as number, each));
    if (key === -1) return null;
    const version = current[key] as number;
    const reader = readers.items
      .subarray(readers.from[version], readers.from[version + 1])
      .find((other) => other !== each && phase[other] === WAITING);
    return reader === undefined ? null : { version, reader };
  }

  advance(each: number): void {
    const { written, keyOf } = this.versions;
    const { phase, instants, undo, current, next, previous } = this;
    const isWaiting = phase[each] === WAITING;
    if (isWaiting) {
      this.countReads(each, -1);
      if (instants === "two" && sizeOf(written, each) > 0) {
        this.hold(each, each);
        phase[each] = HAS_READ;
        undo.push(each);
        return;
      }
    } else this.hold(each, -1);
    for (let place = written.from[each] as number; place < (written.from[each + 1] as number); place++) {
      const version = written.items[place] as number;
      undo.push(current[keyOf(version)] as number);
      current[keyOf(version)] = version;
    }
    phase[each] = DONE;
    next[previous[each] as number] = next[each] as number;
    previous[next[each] as number] = previous[each] as number;
    this.left--;
    undo.push(isWaiting ? each : -1 - each);
  }

  takeBack(): void {
    const { written, keyOf } = this.versions;
    const { undo, phase, current, next, previous } = this;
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
      this.left++;
      if (last < 0) {
        phase[each] = HAS_READ;
        this.hold(each, each);
        return;
      }
    } else this.hold(each, -1);
    phase[each] = WAITING;
    this.countReads(each, 1);
  }

  private countReads(each: number, change: number): void {
    const { read } = this.versions;
    for (let place = read.from[each] as number; place < (read.from[each + 1] as number); place++) {
      const version = read.items[place] as number;
      this.missing[version] = (this.missing[version] as number) + change;
    }
  }

  private hold(each: number, by: number): void {
    const { written, keyOf } = this.versions;
    for (let place = written.from[each] as number; place < (written.from[each + 1] as number); place++) {
      this.holder[keyOf(written.items[place] as number)] = by;
    }
  }
}

function sizeOf({ from }: Rows, row: number): number {
  return (from[row + 1] as number) - (from[row] as number);
}
