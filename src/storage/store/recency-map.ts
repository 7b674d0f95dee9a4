/**
 * A map ordered by last use, with O(1) operations. (A `Map` also keeps insertion order, but finding its first key scans all
 * deleted entries before it.)
 *
 * Each key has a slot, and the order is a linked list of slots in two typed arrays. So moving a key touches only a few nearby
 * bytes, and no objects that the garbage collector must trace.
 */
export class RecencyMap<Value> {
  private readonly slots = new Map<string, number>();
  private readonly keys: (string | undefined)[] = [];
  private readonly values: (Value | undefined)[] = [];
  /** The links of the list: for each slot, the next older and the next newer slot, or `NONE`. */
  private before = new Int32Array(SLOTS_MIN);
  private after = new Int32Array(SLOTS_MIN);
  private readonly free: number[] = [];
  /** The least and the most recently used slot. */
  private first = NONE;
  private last = NONE;

  get size(): number {
    return this.slots.size;
  }

  /** Returns the key's value, and marks the key as most recently used. */
  use(key: string): Value | undefined {
    const slot = this.useSlot(key);
    return slot === undefined ? undefined : this.values[slot];
  }

  /**
   * Marks the key as most recently used, and returns its slot: a small integer that is stable until the key is deleted, so
   * callers can use it to index their own arrays.
   */
  useSlot(key: string): number | undefined {
    const slot = this.slots.get(key);
    if (slot === undefined || slot === this.last) return slot;
    this.unlink(slot);
    this.append(slot);
    return slot;
  }

  slotOf(key: string): number | undefined {
    return this.slots.get(key);
  }

  at(slot: number): Value | undefined {
    return this.values[slot];
  }

  peek(key: string): Value | undefined {
    const slot = this.slots.get(key);
    return slot === undefined ? undefined : this.values[slot];
  }

  /** Stores the value, marks the key as most recently used, and returns its slot. */
  set(key: string, value: Value): number {
    let slot = this.slots.get(key);
    if (slot === undefined) {
      slot = this.free.pop() ?? this.keys.length;
      if (slot === this.before.length) this.grow();
      this.slots.set(key, slot);
      this.keys[slot] = key;
    } else {
      this.unlink(slot);
    }
    this.values[slot] = value;
    this.append(slot);
    return slot;
  }

  delete(key: string): void {
    const slot = this.slots.get(key);
    if (slot === undefined) return;
    this.unlink(slot);
    this.slots.delete(key);
    this.keys[slot] = undefined;
    this.values[slot] = undefined;
    this.free.push(slot);
  }

  clear(): void {
    this.slots.clear();
    this.keys.length = 0;
    this.values.length = 0;
    this.free.length = 0;
    this.first = NONE;
    this.last = NONE;
  }

  oldest(): string | undefined {
    return this.first === NONE ? undefined : this.keys[this.first];
  }

  /** A consistency check: counts the keys that are not linked correctly. It should return 0. */
  misplaced(): number {
    let inOrder = 0;
    let before = NONE;
    let slot = this.first;
    while (slot !== NONE && inOrder < this.size && this.before[slot] === before) {
      inOrder++;
      before = slot;
      slot = this.after[slot] ?? NONE;
    }
    return this.size - inOrder + (slot === NONE && before === this.last ? 0 : 1);
  }

  private grow(): void {
    const { before, after } = this;
    this.before = new Int32Array(2 * before.length);
    this.after = new Int32Array(2 * after.length);
    this.before.set(before);
    this.after.set(after);
  }

  private append(slot: number): void {
    this.before[slot] = this.last;
    this.after[slot] = NONE;
    if (this.last === NONE) this.first = slot;
    else this.after[this.last] = slot;
    this.last = slot;
  }

  private unlink(slot: number): void {
    const before = this.before[slot] ?? NONE;
    const after = this.after[slot] ?? NONE;
    if (before === NONE) this.first = after;
    else this.after[before] = after;
    if (after === NONE) this.last = before;
    else this.before[after] = before;
  }
}

const NONE = -1;
/** The initial capacity is tiny, so that almost every map exercises the code that grows it. */
const SLOTS_MIN = 2;
