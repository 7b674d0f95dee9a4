import { at } from "./columns.ts";
import type { TransactionLog } from "./transaction-log.ts";
import { isWrite } from "./writers.ts";

/** What a transaction did to a key before, and whether it wrote it again later. */
export interface SameKey {
  /** The part before it of the same transaction on the same key, or -1. */
  readonly previous: Int32Array;
  /** 1 for a write that its own transaction replaced or added to. */
  readonly isIntermediate: Uint8Array;
}

export function linkSameKeys({ kinds, keys, owners, keyNames }: TransactionLog): SameKey {
  const previous = new Int32Array(kinds.length).fill(-1);
  const isIntermediate = new Uint8Array(kinds.length);
  const latest = new Int32Array(keyNames.length).fill(-1);
  const latestWrite = new Int32Array(keyNames.length).fill(-1);
  for (let part = 0; part < kinds.length; part++) {
    const key = at(keys, part);
    const owner = at(owners, part);
    const before = latest[key] as number;
    if (before !== -1 && at(owners, before) === owner) previous[part] = before;
    latest[key] = part;
    if (!isWrite(at(kinds, part))) continue;
    const written = latestWrite[key] as number;
    if (written !== -1 && at(owners, written) === owner) isIntermediate[written] = 1;
    latestWrite[key] = part;
  }
  return { previous, isIntermediate };
}
