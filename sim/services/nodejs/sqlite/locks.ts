/** What the connections to one database file share: its locks, and the index of its write-ahead log. Neither outlives its holders. */

/** The levels of SQLite's file lock. */
const [NONE, SHARED, RESERVED, PENDING, EXCLUSIVE] = [0, 1, 2, 3, 4];

/** What one connection holds. */
export class FileLocks {
  private level = NONE;
  /** Bit masks of the index's lock slots. */
  private sharedSlots = 0;
  private exclusiveSlots = 0;
  /** The index in regions, which SQLite reads and writes by their addresses. Null while it is not mapped. */
  private index: Buffer[] | null = null;
  private readonly all: Set<FileLocks>;

  /** @param all those of the same file */
  constructor(all: Set<FileLocks>) {
    this.all = all.add(this);
  }

  get isReserved(): boolean {
    return [...this.all].some(({ level }) => level >= RESERVED);
  }

  /** It is in a transaction that may write. The first slot of the index is the lock for that. */
  get isWriter(): boolean {
    return this.index === null ? this.level >= RESERVED : (this.exclusiveSlots & 1) !== 0;
  }

  /** @returns whether it got the lock */
  lock(level: number): boolean {
    if (level <= this.level) return true;
    const highest = Math.max(NONE, ...this.others().map((other) => other.level));
    if (highest >= (level === SHARED ? PENDING : RESERVED)) return false;
    // A writer that waits for readers keeps new ones out.
    this.level = level === EXCLUSIVE && highest === SHARED ? PENDING : level;
    return this.level === level;
  }

  unlock(level: number): void {
    this.level = Math.min(this.level, level);
  }

  /** @param length of the region if it has to be created; 0 to create none */
  mapIndex(region: number, length: number): Buffer | undefined {
    this.index ??= this.others().find(({ index }) => index !== null)?.index ?? [];
    return length === 0 ? this.index[region] : (this.index[region] ??= Buffer.alloc(length));
  }

  unmapIndex(): void {
    this.index = null;
    this.unlockIndex(~0);
  }

  /** @returns whether it got all slots */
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
