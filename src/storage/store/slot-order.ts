/**
 * Keeps slots in order of last use, with O(1) operations. A slot is a small positive integer.
 *
 * The order is a circular linked list with slot 0 as its sentinel. It is stored in a typed array, which the
 * garbage collector skips.
 */
export class SlotOrder {
  size = 0;
  /** Three numbers per slot: the next older slot, the next newer slot, and the label. */
  private cells = new Uint32Array(SLOTS_MIN * STRIDE);
  /** The head of the free list, which is linked through the `AFTER` field. 0 if the list is empty. */
  private free = 0;

  /** Allocates a slot as the most recently used one. @param label a 32-bit number to store with the slot */
  add(label: number): number {
    const slot = this.free === 0 ? this.size + 1 : this.free;
    if (slot * STRIDE === this.cells.length) {
      const { cells } = this;
      this.cells = new Uint32Array(2 * cells.length);
      this.cells.set(cells);
    }
    if (slot === this.free) this.free = this.at(slot, AFTER);
    this.size++;
    this.cells[slot * STRIDE + LABEL] = label;
    this.append(slot);
    return slot;
  }

  use(slot: number): void {
    this.link(this.at(slot, BEFORE), this.at(slot, AFTER));
    this.append(slot);
  }

  delete(slot: number): void {
    this.link(this.at(slot, BEFORE), this.at(slot, AFTER));
    this.cells[slot * STRIDE + AFTER] = this.free;
    this.free = slot;
    this.size--;
  }

  /** Returns the least recently used slot, or 0 if there is none. */
  oldest(): number {
    return this.at(0, AFTER);
  }

  /** Returns the next older slot, or 0 if there is none. `before(0)` is the most recently used slot. */
  before(slot: number): number {
    return this.at(slot, BEFORE);
  }

  labelOf(slot: number): number {
    return this.at(slot, LABEL);
  }

  /** A consistency check: counts the slots that are not linked correctly. It should return 0. */
  misplaced(): number {
    let linked = 0;
    let slot = 0;
    do {
      const next = this.at(slot, AFTER);
      if (this.at(next, BEFORE) !== slot) break;
      linked++;
      slot = next;
    } while (slot !== 0);
    return Math.abs(this.size + 1 - linked);
  }

  private append(slot: number): void {
    this.link(this.at(0, BEFORE), slot);
    this.link(slot, 0);
  }

  private link(before: number, after: number): void {
    this.cells[before * STRIDE + AFTER] = after;
    this.cells[after * STRIDE + BEFORE] = before;
  }

  private at(slot: number, field: number): number {
    return this.cells[slot * STRIDE + field] as number;
  }
}

const BEFORE = 0;
const AFTER = 1;
const LABEL = 2;
const STRIDE = 3;
/** The initial capacity is tiny, so that almost every list exercises the code that grows it. */
const SLOTS_MIN = 2;
