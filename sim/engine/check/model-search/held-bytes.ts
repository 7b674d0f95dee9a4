/**
 * The memory of a search is estimated instead of measured, so that the verdict is the same on every machine.
 * `npm run bench` compares the estimate with the real usage.
 */

/** The default memory budget: about a quarter of Node's heap limit on a machine with 4 GB or more. */
export const SEARCH_BYTES_USUAL = 536_870_912;

/** Just below V8's limit of 2^24 entries in a Map or Set. */
const ENTRIES_MAX = 16_000_000;

/** The estimated size of a Map or Set, or `Infinity` if it cannot grow any further. */
export function tableBytes(size: number, bytes: number): number {
  return size < ENTRIES_MAX ? bytes : Number.POSITIVE_INFINITY;
}

/** The size of a Map or Set entry, including spare capacity. */
export const ENTRY_BYTES = 80;
/** The size of an object or array, without its contents. */
export const OBJECT_BYTES = 64;
const STRING_BYTES = 24;

/** @param bytesEach bytes per character: 2 if characters beyond Latin-1 are likely */
export function stringBytes(length: number, bytesEach = 1): number {
  return STRING_BYTES + length * bytesEach;
}
