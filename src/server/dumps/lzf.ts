/**
 * Decompresses Redis's LZF data, which consists of literal runs and back-references. Returns null if it is
 * malformed.
 */
export function unpackLzf(packed: Uint8Array, length: number): Buffer | null {
  const result = Buffer.alloc(length);
  let at = 0;
  let end = 0;
  while (at < packed.length) {
    const control = packed[at++] as number;
    if (control < 32) {
      const count = control + 1;
      if (at + count > packed.length || end + count > length) return null;
      result.set(packed.subarray(at, at + count), end);
      at += count;
      end += count;
      continue;
    }
    const isLong = control >> 5 === 7;
    const count = (control >> 5) + (isLong ? (packed[at++] ?? 0) : 0) + 2;
    let from = end - ((control & 31) << 8) - (packed[at++] ?? 0) - 1;
    if (at > packed.length || from < 0 || end + count > length) return null;
    // Copy byte by byte, because a back-reference may overlap the bytes that it produces.
    for (const stop = end + count; end < stop; end++) result[end] = result[from++] as number;
  }
  return end === length ? result : null;
}
