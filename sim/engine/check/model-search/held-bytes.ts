/**
 * What searches hold is estimated and not measured: the same history and bound give the same answer on every machine.
 * `npm run bench` compares it with what is there.
 */

/** About a quarter of what Node takes on a machine with four gigabytes or more. */
export const SEARCH_BYTES_USUAL = 536_870_912;

/** No Map or Set has more entries (2^24), and one that grows doubles what it has room for. */
const ENTRIES_MAX = 16_000_000;

/** What a table takes with its entries: more than there is if it cannot grow. */
export function tableBytes(size: number, bytes: number): number {
  return size < ENTRIES_MAX ? bytes : Number.POSITIVE_INFINITY;
}

/** An entry of a Map or a Set, with the room that it keeps free. */
export const ENTRY_BYTES = 80;
/** An object or a list, without its parts. */
export const OBJECT_BYTES = 64;
const STRING_BYTES = 24;

/** @param bytesEach 2 where characters beyond Latin-1 are likely */
export function stringBytes(length: number, bytesEach = 1): number {
  return STRING_BYTES + length * bytesEach;
}
