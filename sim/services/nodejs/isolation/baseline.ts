/**
 * Records the original properties of the built-in objects that all programs share, so that patches can be
 * detected.
 */
import { SHARED, type Shared } from "./shared-objects.ts";

/**
 * One property of one shared built-in object. There is a single `Slot` object for each property, so they can
 * be kept in sets.
 */
export interface Slot {
  readonly owner: Shared;
  readonly key: PropertyKey;
  /** The unpatched descriptor, or undefined if the property did not exist. */
  original: PropertyDescriptor | undefined;
  /** The sequence number of the last `changes()` call that skipped this property. */
  skippedIn: number;
}

// Save the original functions, because programs may patch these too.
const { defineProperty, deleteProperty, getOwnPropertyDescriptor, ownKeys } = Reflect;
const { is } = Object;

export const readSlot = ({ owner, key }: Slot): PropertyDescriptor | undefined =>
  getOwnPropertyDescriptor(owner, key);

export function writeSlot({ owner, key }: Slot, property: PropertyDescriptor | undefined): void {
  if (property === undefined) deleteProperty(owner, key);
  else defineProperty(owner, key, property);
}

export function isOriginal({ original }: Slot, now: PropertyDescriptor | undefined): boolean {
  if (original === undefined || now === undefined) return original === now;
  return is(now.value, original.value) && now.get === original.get && now.set === original.set;
}

/**
 * Whether the simulator or Node itself changes the property, as with `Date.prototype.constructor`. Such
 * changes are not patches.
 */
const isOurs = ({ owner, key }: Slot): boolean =>
  typeof key === "symbol"
    ? owner === globalThis || key.description === "kCapture"
    : key === "constructor" && owner === (Date.prototype as object);

/** The recorded properties of one shared object. */
interface Snapshot {
  readonly keys: readonly PropertyKey[];
  /** The properties that an assignment can change. */
  readonly values: readonly Slot[];
  /**
   * Accessors and read-only properties. Programs can change them only with `defineProperty`, which is
   * intercepted.
   */
  readonly others: readonly Slot[];
}

const hasOriginalValue = ({ owner, key, original }: Slot): boolean => is(owner[key], original?.value);

const hasSameKeys = (snapshot: Snapshot, keys: readonly PropertyKey[]): boolean =>
  keys.length === snapshot.keys.length && keys.every((key, index) => key === snapshot.keys[index]);

function hasSameProperties({ values, others }: Snapshot): boolean {
  try {
    return values.every(hasOriginalValue) && others.every((slot) => isOriginal(slot, readSlot(slot)));
  } catch {
    // A program has replaced a value with a getter that throws, which counts as a change.
    return false;
  }
}

export class SharedObjectBaseline {
  private readonly slots = new Map([...SHARED.keys()].map((owner) => [owner, new Map<PropertyKey, Slot>()]));
  private readonly snapshots = new Map<Shared, Snapshot>();
  private comparisonCount = 0;

  slot(owner: Shared, key: PropertyKey): Slot {
    const slots = this.slots.get(owner) as Map<PropertyKey, Slot>;
    let slot = slots.get(key);
    if (slot === undefined) slots.set(key, (slot = { owner, key, original: undefined, skippedIn: 0 }));
    return slot;
  }

  /**
   * Records the current properties as the originals. Skips unchanged objects, because comparing is cheaper
   * than recording.
   */
  record(): void {
    for (const [owner, slots] of this.slots) {
      const keys = ownKeys(owner);
      const snapshot = this.snapshots.get(owner);
      if (snapshot !== undefined && hasSameKeys(snapshot, keys) && hasSameProperties(snapshot)) continue;
      for (const key of keys) this.slot(owner, key);
      const all = [...slots.values()];
      for (const slot of all) slot.original = readSlot(slot);
      this.snapshots.set(owner, {
        keys,
        values: all.filter(({ original }) => original?.writable === true),
        others: all.filter(({ original }) => original?.writable !== true && original?.configurable === true),
      });
    }
  }

  /**
   * Returns the properties that differ from the recorded originals. Skips the `known` ones, which may now be
   * a program's getters.
   */
  changes(known: readonly Slot[]): Slot[] {
    const number = ++this.comparisonCount;
    for (const slot of known) slot.skippedIn = number;
    const found: Slot[] = [];
    for (const [owner, snapshot] of this.snapshots) {
      for (const slot of snapshot.values)
        if (slot.skippedIn !== number && !hasOriginalValue(slot)) found.push(slot);
      const keys = ownKeys(owner);
      if (hasSameKeys(snapshot, keys)) continue;
      const slots = keys.map((key) => this.slot(owner, key));
      found.push(...slots.filter((slot) => slot.original === undefined && slot.skippedIn !== number));
    }
    return found.filter((slot) => !isOurs(slot));
  }
}
