/**
 * Simulates what connections to one SQLite file share: its locks and its write-ahead log (WAL) index. Both
 * exist only in memory.
 */

/** The levels of SQLite's file lock. */
const [NONE, SHARED, RESERVED, PENDING, EXCLUSIVE] = [0, 1, 2, 3, 4];

/** The locks that one connection holds on a database file. */
export class FileLocks {
  private level = NONE;
  /** Bit masks of the WAL index locks that this connection holds. */
  private sharedSlots = 0;
  private exclusiveSlots = 0;
  /** The memory regions of the WAL index, which SQLite accesses directly by address. Null while unmapped. */
  private index: Buffer[] | null = null;
  private readonly all: Set<FileLocks>;

  constructor(all: Set<FileLocks>) {
    this.all = all.add(this);
  }

  get isReserved(): boolean {
    return [...this.all].some(({ level }) => level >= RESERVED);
  }

  /** Whether the connection is in a write transaction. In WAL mode, bit 0 is the write lock. */
  get isWriter(): boolean {
    return this.index === null ? this.level >= RESERVED : (this.exclusiveSlots & 1) !== 0;
  }

  /** @returns whether the lock was acquired */
  lock(level: number): boolean {
    if (level <= this.level) return true;
    const highest = Math.max(NONE, ...this.others().map((other) => other.level));
    if (highest >= (level === SHARED ? PENDING : RESERVED)) return false;
    // A writer that is waiting for readers holds PENDING, which blocks new readers.
    this.level = level === EXCLUSIVE && highest === SHARED ? PENDING : level;
    return this.level === level;
  }

  unlock(level: number): void {
    this.level = Math.min(this.level, level);
  }

  /** @param length the size of the region to create if it is missing, or 0 to create nothing */
  mapIndex(region: number, length: number): Buffer | undefined {
    this.index ??= this.others().find(({ index }) => index !== null)?.index ?? [];
    return length === 0 ? this.index[region] : (this.index[region] ??= Buffer.alloc(length));
  }

  unmapIndex(): void {
    this.index = null;
    this.unlockIndex(~0);
  }

  /** @returns whether all the locks in the `slots` bit mask were acquired */
  lockIndex(slots: number, isExclusive: boolean): boolean {
    const isTaken = (other: FileLocks): boolean =>
      (slots & (other.exclusiveSlots | (isExclusive ? other.sharedSlots : 0))) !== 0;
    if (this.others().some(isTaken)) return false;
    if (isExclusive) this.exclusiveSlots |= slots;
    else this.sharedSlots |= slots;
    return true;
  }

  unlockIndex(slots: number): void {
    this.sharedSlots &= ~slots;
    this.exclusiveSlots &= ~slots;
  }

  release(): void {
    this.all.delete(this);
  }

  private others(): FileLocks[] {
    return [...this.all].filter((other) => other !== this);
  }
}
