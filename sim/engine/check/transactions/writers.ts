import { at } from "./columns.ts";
import { APPEND, type TransactionLog, WRITE } from "./transaction-log.ts";

export const NOBODY = -1;
/** Marks a value that several transactions may have written, so that a read of it implies no dependency. */
export const SEVERAL = -2;

export interface Writers {
  /**
   * Returns the number of the write operation that wrote this value to this key, or `NOBODY` or `SEVERAL`.
   */
  find(key: number, value: number): number;
  /** The number of values that were written to their key more than once. */
  readonly repeatedCount: number;
}

export function isWrite(kind: number): boolean {
  return kind === APPEND || kind === WRITE;
}

/** Indexes all writes in an open-addressing hash table, because a Map would take ten times the memory. */
export function findWriters({ kinds, keys, values, owners, results }: TransactionLog): Writers {
  let writeCount = 0;
  for (let part = 0; part < kinds.length; part++) if (isWrite(at(kinds, part))) writeCount++;
  let size = 4;
  while (size < 2 * writeCount) size *= 2;
  const slots = new Int32Array(size).fill(NOBODY);
  const repeated = new Set<number>();

  function slotOf(key: number, value: number): number {
    let hash = Math.imul(key, 0x9e3779b1) ^ Math.imul(value, 0x85ebca6b);
    hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
    let slot = (hash ^ (hash >>> 13)) & (size - 1);
    for (;;) {
      const part = slots[slot] as number;
      if (part === NOBODY || (at(keys, part) === key && at(values, part) === value)) return slot;
      slot = (slot + 1) & (size - 1);
    }
  }

  for (let part = 0; part < kinds.length; part++) {
    if (!isWrite(at(kinds, part))) continue;
    const slot = slotOf(at(keys, part), at(values, part));
    const known = slots[slot] as number;
    const owner = at(owners, part);
    if (known === NOBODY) slots[slot] = part;
    else if (at(owners, known) === owner || results[at(owners, known)] === "fail") slots[slot] = part;
    else if (results[owner] !== "fail") repeated.add(slot);
  }
  return {
    find(key, value) {
      const slot = slotOf(key, value);
      return repeated.has(slot) ? SEVERAL : (slots[slot] as number);
    },
    repeatedCount: repeated.size,
  };
}
