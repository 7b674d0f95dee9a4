/**
 * A map ordered by last use, with O(1) operations. (A `Map` also keeps insertion order, but finding its first
 * key scans all deleted entries before it.)
 *
 * Each key has a slot in a `SlotOrder`. So moving a key touches only a few nearby bytes, and no objects that
 * the garbage collector must trace.
 */
import { SlotOrder } from "./slot-order.ts";

export class RecencyMap<Value> {
  private readonly slots = new Map<string, number>();
  /** The key and the value of each slot. Slot 0 is never used. */
  private readonly keys: (string | undefined)[] = [undefined];
  private readonly values: (Value | undefined)[] = [undefined];
  private order = new SlotOrder();

  get size(): number {
    return this.slots.size;
  }

  /**
   * Marks the key as most recently used, and returns its slot: a small integer that is stable until the key
   * is deleted, so callers can use it to index their own arrays.
   */
  useSlot(key: string): number | undefined {
    const slot = this.slots.get(key);
    if (slot !== undefined && slot !== this.order.before(0)) this.order.use(slot);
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
    let slot = this.useSlot(key);
    if (slot === undefined) {
      slot = this.order.add(0);
      this.slots.set(key, slot);
      this.keys[slot] = key;
    }
    this.values[slot] = value;
    return slot;
  }

  delete(key: string): void {
    const slot = this.slots.get(key);
    if (slot === undefined) return;
    this.order.delete(slot);
    this.slots.delete(key);
    this.keys[slot] = undefined;
    this.values[slot] = undefined;
  }

  clear(): void {
    this.slots.clear();
    this.keys.length = 1;
    this.values.length = 1;
    this.order = new SlotOrder();
  }

  oldest(): string | undefined {
    return this.keys[this.order.oldest()];
  }

  /** A consistency check: counts the keys that are not linked correctly. It should return 0. */
  misplaced(): number {
    return this.order.misplaced() + Math.abs(this.size - this.order.size);
  }
}
