/**
 * Slots in the order of their last use, each step O(1). A slot is a small whole number above 0.
 *
 * This is a circular list through slot 0, in a typed array, which the garbage collector does not have to look into.
 */
export class SlotOrder {
  size = 0;
  /** For each slot: the one used before it, the one used after it, and its label. */
  private cells = new Uint32Array(SLOTS_MIN * STRIDE);
  /** The first of the free slots, which are chained by `AFTER`; 0 for none. */
  private free = 0;

  /** Returns a slot, which is the newest. @param label 32 bits to keep with it */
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

  /** 0 for none. */
  oldest(): number {
    return this.at(0, AFTER);
  }

  /** The slot that was used just before this one. That of 0 is the newest; 0 for none. */
  before(slot: number): number {
    return this.at(slot, BEFORE);
  }

  labelOf(slot: number): number {
    return this.at(slot, LABEL);
  }

  /** How many slots are not where they belong in the order: 0, unless it is wrong. */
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
/** Few, so that most lists have grown. */
const SLOTS_MIN = 2;
