/**
 * Deterministic 32-bit hashes for placement and digests. They are not cryptographic.
 *
 * They use only integer arithmetic, so every Node.js version and machine computes the same bits, and all
 * members agree.
 */

const FNV_OFFSET = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

/** Spreads the bits of a 32-bit integer (the finalizer of MurmurHash3). A bijection. */
export function mix32(value: number): number {
  let hash = value | 0;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

/** FNV-1a over the UTF-16 code units, then mixed. An unsigned 32-bit integer; O(length). */
export function hashText(text: string): number {
  return mix32(absorb(FNV_OFFSET, text));
}

/** Equals `hashText` of the two strings joined by a space, without allocating that string. */
export function hashWords(first: string, second: string): number {
  return mix32(absorb(absorb(absorb(FNV_OFFSET, first), " "), second));
}

function absorb(before: number, text: string): number {
  let hash = before | 0;
  for (let index = 0; index < text.length; index++) {
    hash = Math.imul(hash ^ text.charCodeAt(index), FNV_PRIME);
  }
  return hash;
}
